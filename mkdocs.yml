# The documentation site; deploy/packaging/build-docs.sh builds it. There is no "nav" here, because the hooks
# derive the navigation from docs/README.md.
site_name: Heliograph
site_description: Publishes the master of each database cluster to the stores of every data centre
site_dir: target/site
use_directory_urls: false
hooks: [deploy/packaging/site/hooks.py]

theme:
  name: material
  custom_dir: deploy/packaging/site/theme
  font: false # the theme would load its fonts from another host
  logo: icon.svg
  favicon: icon.svg
  features: [navigation.tabs, toc.integrate]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: { icon: material/weather-night, name: Switch to dark mode }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: { icon: material/weather-sunny, name: Switch to light mode }
extra_css: [site.css]

plugins:
  - search: { separator: '[^\w-]+' } # a name such as blank-without-quorum is one word

markdown_extensions:
  - toc: { permalink: true }
  - sane_lists # a numbered list continues after a code block
  - pymdownx.highlight
  - pymdownx.superfences
