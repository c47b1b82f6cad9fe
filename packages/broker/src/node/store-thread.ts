// The thread of `openThreadedStore`.
import { workerData } from "node:worker_threads";
import { isError, machineRandom, machineTime } from "@stratalog/base";
import { RetryingObjectStore, type StoreAddress, StoreFailure } from "@stratalog/object-store";
import { DirectoryObjectStore, S3ObjectStore } from "@stratalog/object-store/adapters";
import { blockTasks } from "@stratalog/record-batch";
import { serveTasks } from "./serve-tasks.ts";
import type { StoreAnswer, StoreCall, StoreTask } from "./threaded-object-store.ts";

// The cast is safe: `ThreadedObjectStore` passes the address.
const address = workerData as StoreAddress;
const ports = { ...machineTime, random: machineRandom };
const adapter =
  address.kind === "s3"
    ? new S3ObjectStore(address, { ...ports, variables: process.env })
    : new DirectoryObjectStore(address, ports);
const store = new RetryingObjectStore(adapter, ports);
const running = new Map<number, AbortController>();

async function perform(call: StoreCall, signal: AbortSignal): Promise<StoreAnswer> {
  if (call.method === "get") return { bytes: await store.get(call.name, call.range, signal) };
  if (call.method === "list")
    return { listed: await store.list(call.prefix, call.options, signal) };
  if (call.method === "compress") return ownCopy(await blockTasks.compress([call.bytes]));
  if (call.method === "decompress")
    return ownCopy(await blockTasks.decompress(call.bytes, call.sizeBytes));
  if (call.method === "put") await store.put(call.name, [call.bytes], signal);
  else await store.delete(call.name, signal);
  return {};
}

/** A result of zlib may lie in Node's shared pool of buffers, which must not be transferred. */
function ownCopy(bytes: Uint8Array | undefined): StoreAnswer {
  return { bytes: bytes && new Uint8Array(bytes) };
}

async function execute({ callId, call }: StoreTask): Promise<StoreAnswer> {
  if (call === "abort") {
    running.get(callId)?.abort();
    return {};
  }
  const aborter = new AbortController();
  running.set(callId, aborter);
  try {
    return await perform(call, aborter.signal);
  } catch (error) {
    const trouble = error instanceof StoreFailure ? error.trouble : "other";
    return { failure: { trouble, message: isError(error) ? error.message : "" } };
  } finally {
    running.delete(callId);
  }
}

serveTasks(execute, {
  // The cast is safe: both adapters read into a plain buffer of its own.
  transferredOf: ({ bytes }) => (bytes ? [bytes.buffer as ArrayBuffer] : []),
  // A store that is down would hold up the stop with its retries.
  onStop: () => running.forEach((aborter) => aborter.abort()),
});
