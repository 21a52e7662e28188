# The parts of .ci/run that need nothing outside of the repository, each on a machine of its own.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    name: ${{ matrix.parts }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        parts:
          - quick
          - setup host-and-lab
          - setup debian-13
          - setup packets faults
          - setup oracle-A oracle-B
          - sim sim-hours sim-pairs sim-cuts
    # The tests want Debian's packages, and make network namespaces and containers.
    container:
      image: node:20-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
      - run: .ci/run ${{ matrix.parts }}
