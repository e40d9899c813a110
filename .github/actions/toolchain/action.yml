name: toolchain
description: Installs the compilers and interpreters that Debian's container lacks
runs:
  using: composite
  steps:
    - run: apt-get install --yes --no-install-recommends bzip2 curl
      shell: bash
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - run: tools/toolchain /opt/toolchain /usr/local/bin
      shell: bash
