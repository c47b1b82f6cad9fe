# The opt-in stages of `npm run test:all`, the newest Node and an hour of `chaos`, side by side.
name: Nightly

on:
  schedule:
    - cron: "41 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  stage:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        # The stage `schemas` is missing, because Karapace is in no package registry.
        stage:
          - browser
          - site
          - upgrades
          - long
          - grpc
          - openapi
          - runtimes
          - kafka-clients
          - kafka-tools
          - kafka-import
          - proxies
          - worker
          - containers
          - helm
          - minio
          - workflows
          - lab
    runs-on: ubuntu-24.04
    # Longer than the limit of any stage, so that the log of a run that hangs is uploaded too.
    timeout-minutes: 190
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build the earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version-file: .node-version
      - if: matrix.stage == 'grpc' || startsWith(matrix.stage, 'kafka-')
        uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - if: matrix.stage == 'grpc' || matrix.stage == 'openapi' || startsWith(matrix.stage, 'kafka-')
        uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - if: matrix.stage == 'lab' || startsWith(matrix.stage, 'kafka-')
        uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - name: Install Maven 3.10
        if: matrix.stage == 'lab' || startsWith(matrix.stage, 'kafka-')
        working-directory: ${{ runner.temp }}
        env:
          VERSION: 3.10.3
        run: |
          mvn -q -B dependency:copy "-Dartifact=org.apache.maven:apache-maven:$VERSION:tar.gz:bin" -DoutputDirectory=.
          tar -xzf "apache-maven-$VERSION-bin.tar.gz"
          echo "$PWD/apache-maven-$VERSION/bin" >> "$GITHUB_PATH"
      - name: Install Rust 1.100
        if: startsWith(matrix.stage, 'kafka-')
        run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - name: Install micromamba, which installs most outside programs
        uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - name: Pull the base image, because the tests can make a stand-in only as root
        if: matrix.stage == 'containers'
        run: docker pull "$(sed -n 's/^ARG BASE_IMAGE=//p' cluster/Dockerfile)"
      - run: npm run setup
      - name: Run the stage
        env:
          STAGE: ${{ matrix.stage }}
        run: npm run test:all -- "$STAGE" --no-skips
      - name: Upload the log
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.stage }}-log-${{ github.run_attempt }}
          path: test-results/test-all
          retention-days: 14

  # Even a minor release of Node can change an option or a private interface that brokers use.
  newest-node:
    name: Node ${{ matrix.node }}
    strategy:
      fail-fast: false
      matrix:
        node: ["26", latest]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
          check-latest: true
      - name: Run the smoke test and the fast unit tests
        run: npm test -- --no-static

  chaos:
    runs-on: ubuntu-24.04
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version-file: .node-version
      - run: npm run setup
      - run: npm run lab -- chaos --minutes 60
      - name: Upload the logs of the failed seeds
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: chaos-logs-${{ github.run_attempt }}
          path: |
            test-results/chaos/*/*.log
            test-results/chaos/**/broker.log
          retention-days: 14
