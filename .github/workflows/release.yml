# docs/design/development.md#publish-a-release explains the variables and secrets.
name: Release
on:
  push: { tags: ["v*"] }
permissions: { contents: write }
jobs:
  release:
    runs-on: ubuntu-24.04
    container: { image: "debian:12", options: --privileged --init }
    timeout-minutes: 90
    steps:
      # Without git, the checkout is no repository. The scripts install everything else.
      - run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-java@v4
        with: { distribution: temurin, java-version: 25 }
      - name: Build and sign
        run: .ci/release "$GITHUB_REF_NAME"
        env:
          RELEASE_MAINTAINER: ${{ vars.RELEASE_MAINTAINER }}
          RELEASE_SIGNING_KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
      - name: Test
        run: integration-tests/with-docker.sh integration-tests/release-tests.sh target/release
      - name: Upload
        run: .ci/upload "$GITHUB_REF_NAME"
        env:
          RELEASE_IMAGE: ${{ vars.RELEASE_IMAGE }}
          RELEASE_REGISTRY_USER: ${{ vars.RELEASE_REGISTRY_USER }}
          RELEASE_REGISTRY_PASSWORD: ${{ secrets.RELEASE_REGISTRY_PASSWORD }}
          GH_TOKEN: ${{ github.token }}
