# This workflow has not run yet: the repository is not hosted on GitHub.
name: Test

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  quick:
    name: Static checks and unit tests on Node ${{ matrix.node }}
    runs-on: ubuntu-latest
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        node: ["20", "lts/*"]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npm test

  lab:
    name: npm run ${{ matrix.script }}
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        script: [test, "test:release"]
    # The lab needs root on Debian 12. Its containers and sandboxes cannot use an overlay file system as their storage.
    container:
      image: node:20-bookworm
      options: --privileged --init
      volumes:
        - /var/lib/containers
        - /tmp
    env:
      KONVERGE_ALL_TESTS: "1"
    steps:
      # The compatibility tests build earlier releases from the history.
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      # The job runs as root, and the checkout belongs to the runner's user.
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: npm ci
      - run: npm run ${{ matrix.script }}
