# Checks with new seeds, compilers and advisories. A failure here is news, and leaves main green.
name: Weekly

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  new-seed:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    env:
      PROPTEST_RNG_SEED: ${{ github.run_id }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup update stable --no-self-update
      - run: echo "to repeat this run, set PROPTEST_RNG_SEED=$PROPTEST_RNG_SEED"
      - run: cargo test --all-features --no-fail-fast

  new-compilers:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup update stable --no-self-update
      - run: cargo xtask test --keep-going --only clippy --only docs --only docs-rs

  advisories:
    strategy:
      fail-fast: false
      matrix:
        manifest: [Cargo.toml, examples/firmware/Cargo.toml]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup update stable --no-self-update
      # This step also installs cargo-deny.
      - run: cargo xtask test --only deny
      - run: PATH=$PATH:target/tools/bin cargo deny --manifest-path ${{ matrix.manifest }} --config deny.toml check advisories

  fuzz:
    strategy:
      fail-fast: false
      matrix:
        build: ["", --sanitizer]
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup update stable --no-self-update
      - run: cargo xtask fuzz --seconds 300 ${{ matrix.build }}
