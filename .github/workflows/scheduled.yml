# Runs each week what takes too long for a pull request. It has no secrets, and may only read the repository.
name: Scheduled

on:
  schedule:
    - cron: '17 2 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: release
            command: .ci/run release
          - name: sweeps
            command: .ci/run sweeps
          - name: asan
            command: .ci/run --full asan
          - name: tsan
            command: .ci/run --full tsan
          - name: lint
            command: scripts/lint.sh --release
          - name: fuzzing
            command: scripts/fuzz.sh
          - name: tests-with-new-seeds
            command: scripts/test.sh --preset test --repeat 3 --seed "${GITHUB_RUN_NUMBER}000"
          - name: networks-with-new-seeds
            command: scripts/swarm.sh 1
          - name: newest-node-npm-and-typescript
            node: latest
            command: |
              scripts/demo.sh --help
              tests/dev/newest_tools_test.sh build/demo/src/grapevine
          - name: newest-fabric-releases
            command: |
              apt-get install -y -q --no-install-recommends jq openssl
              micromamba create --yes --quiet --prefix /opt/couchdb --override-channels --channel conda-forge couchdb
              scripts/demo.sh --help
              COUCHDB=/opt/couchdb/lib/couchdb tests/interop/newest_releases.sh build/demo/src/grapevine
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init  # The tests need these, as in ci.yml.
    timeout-minutes: 300
    defaults:
      run:
        shell: bash
    steps:
      - name: Install Git
        run: apt-get update -q && apt-get install -y -q --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # The linter compares with the last release.
          persist-credentials: false
      - uses: ./.github/actions/tools
        with:
          node: ${{ matrix.node || 26 }}
      - name: Run the check
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          ${{ matrix.command }}
      - name: Keep the inputs and seeds that failed
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.name }}
          path: |
            build/fuzz/crashes/
            build/swarm/
            build/*/results.xml
          if-no-files-found: ignore
