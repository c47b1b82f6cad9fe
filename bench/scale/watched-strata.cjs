// `strata` with a timer that writes each stall of the event loop to the broker's log. It counts the
// thread's CPU time, because elapsed time would include the turns of the other processes.
const { readFileSync, writeSync } = require("node:fs");

const TICK_MS = 25;

const threadCpuMs = () =>
  Number(readFileSync("/proc/thread-self/schedstat", "latin1").split(" ")[0]) / 1e6;

let beforeMs = threadCpuMs();
setInterval(() => {
  const usedMs = threadCpuMs() - beforeMs;
  beforeMs += usedMs;
  if (usedMs > TICK_MS) writeSync(2, `${JSON.stringify({ stallMs: Math.round(usedMs) })}\n`);
}, TICK_MS).unref();

require("../../packages/cli/bin/strata.js");
