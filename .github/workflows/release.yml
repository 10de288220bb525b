# For a tag such as v0.1.0, builds and tests the packages, and attaches them to a draft release, which a maintainer publishes.
# It pushes the images and the chart to the registry of the repository's owner.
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
    timeout-minutes: 330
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
      - uses: ./.github/actions/tools
      - name: Check that the tag is the project's version
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          scripts/release.sh check "$GITHUB_REF_NAME"
      - name: Build the packages
        run: |
          scripts/package.sh --arm64
          scripts/release.sh collect
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: build/packages/
          if-no-files-found: error
      # The tests run other projects' code, so they come after the upload. A failure still prevents the release.
      - name: Test the code as it was compiled for the packages
        run: GRAPEVINE_CHECK_SKIPS=1 scripts/test.sh --preset release
      - name: Test the archive
        run: tests/processes/archive_test.sh build/packages/grapevine-*-linux-x86_64.tar.gz

  images:
    runs-on: ubuntu-24.04
    container:
      image: debian:13
      options: --privileged --init
    timeout-minutes: 330
    defaults:
      run:
        shell: bash
    steps:
      - name: Install Git
        run: apt-get update -q && apt-get upgrade -y -q && apt-get install -y -q --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - name: Build the files of the images
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          scripts/package.sh --deb-only
          scripts/image.sh
          scripts/release.sh image-files
      - uses: actions/upload-artifact@v7
        with:
          name: image-files
          path: build/image-files.tar
          if-no-files-found: error
      # The images have other libraries than the packages, so the tests run here too.
      - name: Test the code as it was compiled for the images
        run: scripts/test.sh --preset release

  publish:
    needs: [build, images]
    runs-on: ubuntu-24.04  # It has buildah, helm and gh, and shows that the archive runs on another system than Debian 12.
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: build/packages
      - uses: actions/download-artifact@v8
        with:
          name: image-files
          path: build
      - name: Make and try the images
        run: |
          sudo buildah pull debian:13-slim
          sudo scripts/release.sh images
      - name: Push the images and the chart
        env:
          REGISTRY_USER: ${{ github.actor }}
          REGISTRY_PASSWORD: ${{ github.token }}
        run: sudo --preserve-env=REGISTRY_USER,REGISTRY_PASSWORD scripts/release.sh push "ghcr.io/$GITHUB_REPOSITORY_OWNER"
      - name: Attach the packages
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: scripts/release.sh attach
