name: Nightly
on:
  schedule: [{ cron: "17 2 * * *" }]
  workflow_dispatch:
permissions: { contents: read }
jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part: [ha, raft, stores, interfaces, traffic, production, endurance, upgrade, newest-jdk, containers, release]
    runs-on: ubuntu-24.04
    # the servers and packages that the tests install are Debian's
    container: { image: "debian:12", options: --privileged }
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git maven openjdk-17-jdk-headless
      - uses: actions/checkout@v4
        # the part upgrade builds an earlier commit
        with: { fetch-depth: 0 }
      - if: matrix.part == 'newest-jdk'
        uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 25 }
      # installs MySQL 8 and the Kubernetes API server from conda-forge
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: git config --global --add safe.directory "$PWD" && .ci/nightly ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with: { name: "nightly-${{ matrix.part }}", path: target/nightly }
