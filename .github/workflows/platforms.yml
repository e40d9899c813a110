# What a newcomer runs first, on each supported system. ci.yml has Debian 12 on x86.
name: platforms
on:
  schedule:
    - cron: "43 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {image: "debian:13", runner: ubuntu-24.04}
          - {image: "ubuntu:24.04", runner: ubuntu-24.04}
          - {image: "debian:12", runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    container:
      image: ${{ matrix.image }}
      options: --init  # reaps the nodes that tests kill
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0  # for tools/lint
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: tools/test
