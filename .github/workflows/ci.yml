name: CI

on:
  push:
    branches: [main]
  pull_request:
  # New advisories and images appear without a commit.
  schedule:
    - cron: '23 4 * * 1'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        # The weekly run, and one that is started by hand, add the long tier in four parts.
        command: ${{ fromJSON((github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && '[".ci/run", "npm run test:long -- --shard 1/4", "npm run test:long -- --shard 2/4", "npm run test:long -- --shard 3/4", "npm run test:long -- --shard 4/4"]' || '[".ci/run"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.command == '.ci/run' && 90 || 360 }}
    # The specs expect the programs of Debian 12, which the test script installs as root.
    container:
      image: node:24-bookworm
      # Without an init process, an orphaned server stays a zombie and seems to be running.
      options: --init
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade specs build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Let root use the runner's checkout
        run: chown -R root:root .
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: ${{ matrix.command }}

  pack:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version-file: .nvmrc
      - run: npm pack
      - uses: actions/upload-artifact@v7
        with:
          name: tarball
          path: hypercache-*.tgz
          if-no-files-found: error
          retention-days: 7

  install:
    needs: pack
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
        node: ['20.19', '24']
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
      - uses: actions/download-artifact@v8
        with:
          name: tarball
      - run: node scripts/check-install.mjs hypercache-*.tgz
        shell: bash

  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version-file: .nvmrc
      - run: npm run build
      - run: node scripts/audit.mjs

  compose:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version-file: .nvmrc
      - run: docker compose up --build --wait --wait-timeout 300
      - run: npm run sanity -- --gateways 127.0.0.1:6379,127.0.0.1:6380
      # These images have no health check, so --wait does not notice if they keep restarting.
      - name: Check Jaeger, Prometheus, Alertmanager and Grafana
        run: |
          for address in 16686/ 9090/-/ready 9093/-/ready 3000/api/health; do
            curl --fail --silent --show-error --retry 20 --retry-delay 3 --retry-all-errors --output /dev/null "http://127.0.0.1:$address"
          done
      - if: failure()
        run: |
          docker compose ps --all
          docker compose logs --no-color --tail 200
