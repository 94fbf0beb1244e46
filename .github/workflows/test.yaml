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
    name: Static checks and unit tests
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: "26"
          cache: npm
      - run: npm ci
      - run: npm test
        env:
          KONVERGE_ENGINE: none

  image:
    name: ${{ matrix.name }}
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: All tests
            command: npm test
          - name: Release scenarios
            command: npm run test:release
    env:
      KONVERGE_ALL_TESTS: "1"
    steps:
      # The compatibility tests build the last release from the history.
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: "26"
          cache: npm
      - run: sudo modprobe -a overlay br_netfilter
      - run: npm ci
      - run: npm run image -- ${{ matrix.command }}
