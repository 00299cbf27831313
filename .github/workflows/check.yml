# The parts that xtask/suites.txt marks for CI, and some of a release check.
name: check

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  suite:
    name: ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      # The tests compare Systole with Debian 12's packages, and their virtual hosts need namespaces.
      image: rust:1.100-bookworm
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        command:
          - make ci
          - make components ONLY=slow
          - make upstream ONLY=cts-exec TEST_BUILD=1
          - make guides ONLY=migration TEST_BUILD=1
          - make sanitize
          - make audit
          - make deb
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # a version has the number of commits
          persist-credentials: false
      - run: rustup component add clippy rustfmt
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            target/results
            target/daemon-logs
            target/sanitize/reports
