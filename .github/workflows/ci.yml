# Runs .ci/run for each pull request and each push to main. It has no secrets, and may only read the repository.
name: CI

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  check:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # The tests make namespaces and mount small file systems. The init process reaps the peers that they kill.
      options: --privileged --init
    timeout-minutes: 300
    defaults:
      run:
        shell: bash
    steps:
      - name: Install Git
        run: apt-get update -q && apt-get install -y -q --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # The linter compares with earlier commits.
          persist-credentials: false
      - uses: ./.github/actions/tools
      - name: Run the checks
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
