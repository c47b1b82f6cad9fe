// Settings of Node that must be made before the program loads.
const process = require("node:process");
const { setFlagsFromString } = require("node:v8");

// Brokers need threads for reads beside the syncs of the write-ahead log; libuv's default is four.
process.env.UV_THREADPOOL_SIZE ||= "16";

// V8 reads these flags at each use, so setting them here is early enough. decisions/limits-of-throughput.md has what each gains.
const BROKER_FLAGS = [
  // A broker's heap is small, and its buffers are outside of it. V8 counts them against the growth limit of the heap, and so would
  // run a full collection for every few megabytes of records. V8's limit of 64 MiB between two collections still bounds them.
  "--heap-growing-percent=400",
  // Records wait while young objects are collected. On a busy machine half of that pause would be the wait for helper threads.
  // From Node 24 on, the helpers shorten the pause instead.
  ...(Number.parseInt(process.versions.node, 10) < 24 ? ["--no-parallel-scavenge"] : []),
];
if (process.argv[2] === "broker") {
  for (const flag of BROKER_FLAGS) setFlagsFromString(flag);
  // A small record in the cache keeps its whole block of Node's buffer pool in memory, and no limit counts the rest of that block.
  // Node 26 makes the blocks eight times as large.
  Buffer.poolSize = 8 * 1024;
}
