# For a tag such as v0.1.0, builds and tests the packages, and attaches them to a draft release, which a maintainer publishes.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    container:
      image: debian:12  # Archives can be made on Debian 12 only.
      options: --privileged --init  # The tests need these, as in ci.yml.
    timeout-minutes: 240
    defaults:
      run:
        shell: bash
    steps:
      - name: Install Git
        # The upgrade brings installed libraries to the versions whose sources the mirror has.
        run: apt-get update -q && apt-get upgrade -y -q && apt-get install -y -q --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Check that the tag is the project's version
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          if ! grep -qF "project(Grapevine VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt; then
            echo "::error::CMakeLists.txt does not have the version ${GITHUB_REF_NAME#v}"
            exit 1
          fi
      - name: Build the packages
        run: scripts/package.sh --arm64
      - name: Add the sources of the LGPL libraries, and checksums
        working-directory: build/packages
        run: |
          ../../packaging/archive/fetch_lgpl_sources.sh "grapevine-${GITHUB_REF_NAME#v}-lgpl-sources.tar" grapevine-*-linux-*.tar.gz
          sha256sum -- * > ../SHA256SUMS
          mv ../SHA256SUMS .
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: build/packages/
          if-no-files-found: error
      # The tests run other projects' code, so they come after the upload. A failure still prevents the release.
      - uses: actions/setup-go@v6
        with:
          go-version: '1.26'
          check-latest: true
          cache: false
      - uses: actions/setup-node@v6
        with:
          node-version: 20
      - name: Test the code as it was compiled for the packages
        run: GRAPEVINE_CHECK_SKIPS=1 scripts/test.sh --preset optimised
      - name: Test the archive
        run: tests/processes/archive_test.sh build/packages/grapevine-*-linux-x86_64.tar.gz

  attach:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: packages
      - name: Check that the archive runs on another system than Debian 12
        run: |
          tar -xzf packages/grapevine-*-linux-x86_64.tar.gz --strip-components=1
          env -u GH_TOKEN bin/grapevine dev --port 0 --run 'grapevine version'
      - name: Attach the packages
        run: |
          gh release view "$GITHUB_REF_NAME" > /dev/null || gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes
          gh release upload "$GITHUB_REF_NAME" --clobber packages/*
