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
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 25 }
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: integration-tests/install-servers.sh build
      # installs MySQL 8.4 from conda-forge
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: .ci/run
  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 25 }
      # macOS's own bash and tools come before those of Homebrew
      - run: PATH="/usr/bin:/bin:$PATH" ./deploy/quickstart.sh --check
      - run: |
          mvn -B -ntp -Dmaven.test.skip package
          tar -xzf daemon/target/heliograph-*.tar.gz -C "$RUNNER_TEMP" --strip-components=1
          "$RUNNER_TEMP/bin/heliograph" --version
