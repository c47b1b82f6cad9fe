// Settings of Node that must be made before the program loads.
const { totalmem } = require("node:os");
const process = require("node:process");
const { setFlagsFromString } = require("node:v8");

// Brokers need threads for reads beside the syncs of the write-ahead log; libuv's default is four.
process.env.UV_THREADPOOL_SIZE ||= "16";

// With a memory limit or a machine of less than 2 GiB, the heap's growth shrinks in proportion, as the broker's caches do.
const memoryBytes = Math.min(process.constrainedMemory() || Infinity, totalmem() || Infinity);
const memoryShare = Math.min(1, memoryBytes / 2 ** 31);

// Collections in a quiet minute would drop the hidden classes of requests, and with them the optimised code that the next burst needs.
const WARM_FLAGS = [
  "--retain-maps-for-n-gc=10000",
  // `--no-memory-reducer` works only on Node's command line.
  "--memory-reducer-gc-count=0",
];

// V8 reads these flags at each use, so setting them here is early enough. decisions/limits-of-throughput.md has what each gains.
const BROKER_FLAGS = [
  // A broker's heap is small, and its buffers are outside of it. V8 counts them against the growth limit of the heap, and so would
  // run a full collection for every few megabytes of records. V8's limit of 64 MiB between two collections still bounds them.
  `--heap-growing-percent=${Math.max(50, Math.round(400 * memoryShare))}`,
  ...(memoryShare === 1 ? WARM_FLAGS : []),
];
if (process.argv[2] === "broker") {
  if (memoryShare < 0.5) restartWithThriftyMalloc();
  for (const flag of BROKER_FLAGS) setFlagsFromString(flag);
  // A small buffer that is kept holds its whole block of Node's buffer pool in memory, and no limit counts the rest of that block.
  // Node's default blocks are eight times as large.
  Buffer.poolSize = 8 * 1024;
}

/**
 * glibc keeps freed buffers for the thread that had them, which can add half to a broker's memory. It gives them back under a
 * variable that it reads only at a program's start. `execve` keeps the process id, but would close a parent's channel.
 */
function restartWithThriftyMalloc() {
  const { env, execPath, execArgv, argv } = process;
  if (env.MALLOC_MMAP_THRESHOLD_ !== undefined || process.send !== undefined) return;
  const args = [execPath, ...execArgv, ...argv.slice(1)];
  process.execve?.(execPath, args, { ...env, MALLOC_MMAP_THRESHOLD_: "65536" });
}
