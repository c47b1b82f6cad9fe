// `strata broker --config FILE`, which at SIGUSR2 writes the bytes that it holds to `held-bytes`
// beside that file: its heap and the buffers outside of it, after a collection.
const { writeFileSync } = require("node:fs");
const path = require("node:path");
const { setTimeout: delay } = require("node:timers/promises");
const { setFlagsFromString } = require("node:v8");
const { runInNewContext } = require("node:vm");

/** The least of several counts: buffers go turns after their collection, and checkpoints pass. */
const COUNTS = 8;
const PAUSE_MS = 500;

async function weigh() {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc");
  let leastBytes = Infinity;
  for (let count = 0; count < COUNTS; count++) {
    await delay(PAUSE_MS);
    collect();
    const { heapUsed, external } = process.memoryUsage();
    leastBytes = Math.min(leastBytes, heapUsed + external);
  }
  writeFileSync(path.join(path.dirname(process.argv.at(-1)), "held-bytes"), String(leastBytes));
}

process.on("SIGUSR2", () => void weigh());
require("../../packages/cli/bin/strata.js");
