name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

# A new commit ends the run of the one before it in a pull request, but not on main.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

defaults:
  run:
    # Naming the shell turns on pipefail, without which tee would hide a failure.
    shell: bash

jobs:
  test:
    name: ${{ matrix.part }} ${{ matrix.shard }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - part: quick
          - { part: system, shard: 1/3 }
          - { part: system, shard: 2/3 }
          - { part: system, shard: 3/3 }
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build the earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version-file: .node-version
      - name: Install micromamba, which installs PostgreSQL and the S3 server
        uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - name: Run the tests
        # Shorter than the job's limit, so that the log of a run that hangs is uploaded too.
        timeout-minutes: 50
        env:
          STRATALOG_REQUIRE: browser,s3,postgres,release
          PART: ${{ matrix.part }}
          SHARD: ${{ matrix.shard }}
        run: .ci/run "$PART" ${SHARD:+"--shard=$SHARD"} 2>&1 | tee "$RUNNER_TEMP/ci.log"
      - name: Upload the log, which has the brokers' logs of each failed test
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ci-log-${{ strategy.job-index }}-${{ github.run_attempt }}
          path: ${{ runner.temp }}/ci.log
          retention-days: 14

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Build the image and start a cluster, as the README says
        run: |
          docker compose up -d --build --wait
          docker compose exec broker-1 strata cluster status
      - if: failure()
        run: docker compose logs --tail 200

  site:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version-file: .node-version
      - name: Build the documentation site
        run: npm run site:build
