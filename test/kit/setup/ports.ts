// Vitest runs this before each test file that has its own process. A port looks free until its broker
// has started, and again while it is down, so files that run side by side must search far apart.
import { startPortSearchAt } from "../../../packages/testing/src/free-ports.ts";

const PORTS_PER_WORKER = 1_300;

// Vitest's process id makes a second run on this machine likely to get other ranges.
const range = process.ppid + Number(process.env["VITEST_POOL_ID"]);
// A program of the worker's previous file may still be calling that file's ports.
const shift = process.pid % (PORTS_PER_WORKER / 2);
startPortSearchAt(range * PORTS_PER_WORKER + shift);
