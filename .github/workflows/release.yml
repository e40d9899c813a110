# Builds a tagged version and attaches the files to a draft release: docs/RELEASING.md.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions: {}

jobs:
  # No compiler cache: a release contains nothing that another workflow has built.
  build:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    container: debian:12
    permissions:
      contents: read
    steps:
      - name: Install git and Python
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git python3
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: tools/release "${GITHUB_REF_NAME#v}" --out build/dist
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.architecture }}
          path: build/dist
          if-no-files-found: error

  # The only job that may write to the repository. It runs no code from the tree.
  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
      - name: Join the files of both architectures
        run: |
          mv amd64/drumlin* arm64/drumlin* amd64/NOTES.md .
          cat amd64/SHA256SUMS arm64/SHA256SUMS > SHA256SUMS
          sha256sum --check SHA256SUMS
      - name: Create the draft
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Drumlin ${GITHUB_REF_NAME#v}" \
            --notes-file NOTES.md drumlin* SHA256SUMS
