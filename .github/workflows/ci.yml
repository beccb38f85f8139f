name: CI
on:
  push: { branches: [main] }
  pull_request:
permissions: { contents: read }
jobs:
  all:
    runs-on: ubuntu-24.04
    # the servers and packages that the tests install are Debian's
    container: { image: "debian:12", options: --privileged --init }
    timeout-minutes: 60
    steps:
      # Without git, the checkout is no repository. The scripts install everything else.
      - run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      - run: integration-tests/install-servers.sh build
      # installs MySQL 8.4 from conda-forge
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: .ci/run
