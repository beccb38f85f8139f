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
        part: [ha, raft, stores, interfaces, traffic, production, endurance, healing, dark, overload, upgrade, current-servers, containers, fresh-clone, release]
    runs-on: ubuntu-24.04
    # the servers and packages that the tests install are Debian's
    container: { image: "debian:12", options: --privileged --init }
    # longer than the timeout of a step in .ci/nightly, so that the logs of a step that hangs are kept
    timeout-minutes: 240
    steps:
      # Without git, the checkout is no repository. The scripts install everything else.
      - run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        # the part upgrade builds an earlier commit
        with: { fetch-depth: 0 }
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 25 }
      - run: integration-tests/install-servers.sh build
      # installs MySQL 8 and the Kubernetes API server from conda-forge
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: .ci/nightly ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with: { name: "nightly-${{ matrix.part }}", path: target/nightly }
