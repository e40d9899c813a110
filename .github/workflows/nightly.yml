# Each night every part of tools/test --all, since ci.yml has time for only a few, and a simulator campaign with new
# seeds. packaging/campaigns/github.yml is a template for several machines.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.parts.outputs.parts }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: parts
        working-directory: tools
        run: python3 -c 'import json, suites; print("parts=" + json.dumps(list(suites.PARTS)))' >> "$GITHUB_OUTPUT"

  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      options: --init --privileged  # some parts make root file systems and networks
    env:
      CCACHE_DIR: /ccache
      PART: ${{ matrix.part }}
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0  # for the upgrade tests and tools/lint
          persist-credentials: false
      - uses: actions/cache/restore@v5
        with:
          path: /ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - uses: ./.github/actions/toolchain
      - run: tools/test --part "$PART"

  campaign:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: debian:12
      options: --init
    env:
      CCACHE_DIR: /ccache
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/cache/restore@v5
        with:
          path: /ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - uses: ./.github/actions/toolchain
      - name: Build the simulator
        run: |
          tools/deps
          cmake --preset release
          cmake --build build/release --target drumlin-sim
      # Exit code 14 means that no run failed and some were inconclusive, which is normal.
      - name: Run the campaign
        run: |
          build/release/bin/drumlin-sim swarm --seeds "$(date +%s)000" --for 4h \
            --out build/sim-failures --page build/campaign.html > build/results.jsonl || test $? = 14
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: campaign
          path: |
            build/campaign.html
            build/results.jsonl
            build/sim-failures
