name: Tools
description: Puts the versions of docs/reference/building.md on the PATH of a Debian container, which has older ones.
inputs:
  node:
    description: The version of Node.js
    default: '26'
runs:
  using: composite
  steps:
    - shell: bash
      run: apt-get install -y -q --no-install-recommends bzip2 curl libatomic1 libc6-dev
    - uses: actions/setup-go@v6
      with:
        go-version: '1.27'
        check-latest: true
        cache: false
    - uses: actions/setup-node@v6
      with:
        node-version: ${{ inputs.node }}
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - shell: bash
      run: .github/actions/tools/install.sh /usr/local && ldconfig
