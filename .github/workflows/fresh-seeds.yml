# The tests always use the same seeds. This workflow runs each level of the simulator on new ones.
name: Fresh seeds

on:
  schedule:
    - cron: "23 3 * * *"
  workflow_dispatch:
    inputs:
      minutes:
        description: Minutes for each level of the simulator; above 10, the job may reach its time limit
        default: "3"
      from:
        description: The first seed; a random one if empty

permissions:
  contents: read

defaults:
  run:
    # Naming the shell turns on pipefail, without which tee would hide a failure.
    shell: bash

jobs:
  simulate:
    runs-on: ubuntu-24.04
    timeout-minutes: 250
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version-file: .node-version
      - run: npm run setup
      - name: Run the simulator
        # Shorter than the job's limit, so that the log of a run that hangs is uploaded too.
        timeout-minutes: 240
        env:
          MINUTES: ${{ inputs.minutes || '3' }}
          FROM: ${{ inputs.from }}
        run: |
          npm run lab -- sweep raft-sim --minutes "$MINUTES" ${FROM:+--from "$FROM"} 2>&1 |
            tee "$RUNNER_TEMP/seeds.log"
      - name: Show the failed seeds, and the commands that repeat them
        if: failure()
        run: |
          {
            echo "Check out $GITHUB_SHA and run \`npm run setup\`. Then a command after \`again:\` repeats its failure."
            echo '```'
            grep -E '^ *(FAILED|again:|add to|seeds from) ' "$RUNNER_TEMP/seeds.log" || true
            echo '```'
          } | tee -a "$GITHUB_STEP_SUMMARY"
      - name: Upload the log, which has the last events before each failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: seeds-log-${{ github.run_attempt }}
          path: ${{ runner.temp }}/seeds.log
          retention-days: 30
