# Publishes the manual on GitHub Pages: docs/RELEASING.md.
name: manual
on:
  push:
    branches: [main]
  workflow_dispatch:

permissions: {}

concurrency:
  group: manual

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container: debian:12
    permissions:
      contents: read
    steps:
      - name: Install git and mkdocs
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git mkdocs
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # The simulator records the lessons.
      - uses: ./.github/actions/toolchain
      - run: tools/deps && cmake --preset release && ninja -C build/release drumlin-sim
      - run: python3 tests/docs/site_test.py
      - run: mkdocs build
      - uses: actions/upload-pages-artifact@v4
        with:
          path: build/site

  # The only job that may publish. It runs no code from the tree.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v4
