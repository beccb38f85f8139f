name: CI
on:
  push: { branches: [main] }
  pull_request:
permissions: { contents: read }
jobs:
  all:
    runs-on: ubuntu-24.04
    # the servers and packages that the tests install are Debian's
    container: { image: "debian:12", options: --privileged }
    timeout-minutes: 45
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git maven openjdk-17-jdk-headless
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      # installs MySQL 8.4 from conda-forge
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: git config --global --add safe.directory "$PWD" && .ci/run
