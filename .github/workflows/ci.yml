# This workflow has never run on GitHub. Only actionlint has checked it, in the test acceptance/version.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      options: --privileged --init # the tests create namespaces, and run Docker and systemd
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system safe.directory '*' # the workspace belongs to the runner's user
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the linters and the tests of upgrades read the history
          persist-credentials: false
      - name: Install micromamba, for tools/test-programs
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run
