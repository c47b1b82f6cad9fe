import { setMaxListeners } from "node:events";
import { CodedError, type Logger, machineTimers, messageOf, present } from "@stratalog/base";
import {
  type ByteRange,
  type ListedObject,
  type ListingOptions,
  type StoreAddress,
  StoreFailure,
  type StoreTrouble,
} from "@stratalog/object-store";
import type { BlockTasks } from "@stratalog/record-batch";
import type { ArchiveStore } from "@stratalog/replicas";
import { TaskThread, threadModule } from "./task-thread.ts";
import { readTextFile } from "./text-file.ts";

/** A call of the store or of its block tasks in the thread. */
export type StoreCall =
  | { readonly method: "put"; readonly name: string; readonly bytes: Uint8Array<ArrayBuffer> }
  | { readonly method: "get"; readonly name: string; readonly range: ByteRange | undefined }
  | {
      readonly method: "list";
      readonly prefix: string;
      readonly options: ListingOptions | undefined;
    }
  | { readonly method: "delete"; readonly name: string }
  | { readonly method: "compress"; readonly bytes: Uint8Array<ArrayBuffer> }
  | {
      readonly method: "decompress";
      readonly bytes: Uint8Array<ArrayBuffer>;
      readonly sizeBytes: number;
    };

/** A call, or the abort of the one with that id. */
export interface StoreTask {
  readonly callId: number;
  readonly call: StoreCall | "abort";
}

/** The result of a call. An error would lose its class between threads. */
export interface StoreAnswer {
  readonly bytes?: Uint8Array | undefined;
  readonly listed?: readonly ListedObject[];
  readonly failure?: { readonly trouble: StoreTrouble; readonly message: string };
}

/** Copying a whole object at once would hold up producers for several milliseconds. */
const COPY_BYTES_PER_TURN = 1024 * 1024;

/**
 * Throws INVALID_CONFIG for what is missing on this machine. A store that is down is no reason to
 * refuse a start.
 */
export function openThreadedStore(address: StoreAddress, logger: Logger): ArchiveStore {
  if (address.kind === "s3") {
    const { keys, caFile } = address;
    if (caFile !== undefined) readTextFile(caFile, "remote.storage.ca.file");
    if (keys.from === "file") readTextFile(keys.path, "remote.storage.keys.file");
    const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret } = process.env;
    if (keys.from === "environment" && !(id && secret)) {
      throw new CodedError(
        "INVALID_CONFIG",
        `${address.url} needs keys: set remote.storage.keys.file, the variables AWS_ACCESS_KEY_ID ` +
          "and AWS_SECRET_ACCESS_KEY, or remote.storage.credentials=aws for a role",
      );
    }
  }
  return new ThreadedObjectStore(address, logger);
}

/** A directory or an S3 store, whose adapter and retries run in a thread from the first call on. */
class ThreadedObjectStore implements ArchiveStore {
  readonly url: string;
  readonly blockTasks: BlockTasks = {
    compress: async (parts) => {
      return (await this.#call({ method: "compress", bytes: await copyInTurns(parts) })).bytes;
    },
    decompress: async (block, sizeBytes) => {
      const bytes = await copyInTurns([block]);
      return (await this.#call({ method: "decompress", bytes, sizeBytes })).bytes;
    },
  };
  readonly #thread: TaskThread<StoreTask, StoreAnswer>;
  #lastCallId = 0;
  #isClosed = false;

  constructor(address: StoreAddress, logger: Logger) {
    this.url = address.url;
    this.#thread = new TaskThread({
      module: threadModule("store-thread"),
      worker: { name: "object-store", workerData: address },
      what: "the thread of the object store",
      logger,
    });
  }

  async put(name: string, parts: readonly Uint8Array[], signal?: AbortSignal): Promise<void> {
    await this.#call({ method: "put", name, bytes: await copyInTurns(parts) }, signal);
  }

  async get(
    name: string,
    range?: ByteRange,
    signal?: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const wanted = range && { start: range.start, length: range.length };
    return (await this.#call({ method: "get", name, range: wanted }, signal)).bytes;
  }

  async list(
    prefix: string,
    options?: ListingOptions,
    signal?: AbortSignal,
  ): Promise<readonly ListedObject[]> {
    const { listed } = await this.#call({ method: "list", prefix, options }, signal);
    return present(listed, "listing");
  }

  async delete(name: string, signal?: AbortSignal): Promise<void> {
    await this.#call({ method: "delete", name }, signal);
  }

  /** Aborts the requests that run. Later calls fail. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#thread.stop();
  }

  async #call(call: StoreCall, signal?: AbortSignal): Promise<StoreAnswer> {
    signal?.throwIfAborted();
    if (this.#isClosed) throw new StoreFailure("other", `${this.url} was closed.`);
    const callId = ++this.#lastCallId;
    // If the thread ends first, the call itself reports that.
    const abort = (): void => void this.#thread.run({ callId, call: "abort" }).catch(() => {});
    // Parallel calls often share a signal, and Node warns of a leak above ten listeners.
    if (signal !== undefined) setMaxListeners(0, signal);
    signal?.addEventListener("abort", abort);
    let answer: StoreAnswer;
    try {
      const transferred = "bytes" in call ? [call.bytes.buffer] : [];
      answer = await this.#thread.run({ callId, call }, transferred);
    } catch (error) {
      const reason = messageOf(error);
      answer = { failure: { trouble: "other", message: `${this.url} cannot be used: ${reason}.` } };
    } finally {
      signal?.removeEventListener("abort", abort);
    }
    if (answer.failure === undefined) return answer;
    signal?.throwIfAborted();
    throw new StoreFailure(answer.failure.trouble, answer.failure.message);
  }
}

/** The parts stay the caller's, so the thread gets a copy. */
async function copyInTurns(parts: readonly Uint8Array[]): Promise<Uint8Array<ArrayBuffer>> {
  const sizeBytes = parts.reduce((sum, part) => sum + part.length, 0);
  const whole = new Uint8Array(Buffer.allocUnsafeSlow(sizeBytes).buffer);
  let position = 0;
  let pauseAt = COPY_BYTES_PER_TURN;
  for (const part of parts) {
    for (let at = 0; at < part.length;) {
      if (position === pauseAt) {
        await new Promise<void>((resolve) => machineTimers.endOfTurn(resolve));
        pauseAt += COPY_BYTES_PER_TURN;
      }
      const slice = part.subarray(at, at + pauseAt - position);
      whole.set(slice, position);
      position += slice.length;
      at += slice.length;
    }
  }
  return whole;
}
