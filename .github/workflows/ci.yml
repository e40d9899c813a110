name: ci
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

# Runs on main are never cancelled: each commit takes its turn of the longer tests.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # Core suites and static checks, so that most mistakes show early.
  fast:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container:
      image: debian:12
      options: --init  # reaps the nodes that tests kill
    env:
      CCACHE_DIR: /ccache
      CCACHE_MAXSIZE: 2G
    steps:
      # Without git, the checkout has no history.
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0  # for tools/lint
          persist-credentials: false
      - uses: actions/cache@v5
        with:
          path: /ccache
          key: ccache-fast-${{ github.sha }}
          restore-keys: ccache-
      - uses: ./.github/actions/toolchain
      - run: tools/test --fast

  test:
    needs: fast
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:12
      options: --init  # reaps the nodes that tests kill
    env:
      CCACHE_DIR: /ccache
      CCACHE_MAXSIZE: 2G
    steps:
      # Without git, the checkout has no history.
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0  # for the upgrade tests, tools/lint and the choice of the turn
          persist-credentials: false
      - uses: actions/cache@v5
        with:
          path: /ccache
          key: ccache-${{ github.sha }}
          restore-keys: |
            ccache-fast-${{ github.sha }}
            ccache-
      - uses: ./.github/actions/toolchain
      - run: .ci/run
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: sim-failures
          path: build/**/sim-failures
          if-no-files-found: ignore
