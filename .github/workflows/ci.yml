name: CI

on:
  push:
    branches: [main]
  pull_request:
  # A run that is started by hand has the checks for a release too.
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup update stable --no-self-update
      - run: cargo test --all-features

  all-checks:
    runs-on: ubuntu-latest
    # The script installs Debian packages, as root. Lints and sizes depend on the compiler, so its version is fixed.
    container: rust:1.100.1-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          # The compatibility checks read the released commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The checkout belongs to another user than the container's.
      - run: git config --global --add safe.directory '*'
      - run: .ci/run ${{ github.event_name == 'workflow_dispatch' && '--release' || '' }}
