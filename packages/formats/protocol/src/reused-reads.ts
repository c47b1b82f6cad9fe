import { Socket } from "node:net";
import process from "node:process";
import type { Readable } from "node:stream";
import { deliversAfter } from "./read-trial.ts";

/** The part of Node's stream handle that is used here. */
interface Handle {
  readonly useUserBuffer?: (memory: Uint8Array) => void;
}

/** Streams that receive less than this gain nothing, and are left as they are. */
const LONG_STREAM_BYTES = 1024 * 1024;
const FRAME_BYTES = 16 * 1024;
const NO_BYTES = Buffer.alloc(0);

let trial: Promise<boolean> | undefined;

/**
 * Lets a long HTTP/2 stream emit its `data` events in one buffer, so listeners must copy what they
 * keep. Node otherwise allocates memory for each read, which only the garbage collector frees, and
 * V8 collects the whole heap for every 64 MiB of that or sooner.
 *
 * `hasCopied` confirms that a listener which copies has got all the bytes so far.
 */
export function reuseReads(stream: Readable, hasCopied?: (sizeBytes: number) => boolean): void {
  let receivedBytes = 0;
  stream.on("data", function count({ length }: Buffer) {
    receivedBytes += length;
    if (receivedBytes < LONG_STREAM_BYTES) return;
    stream.off("data", count);
    if (hasCopied?.(receivedBytes) === false) return;
    // As in the trial, the change is made while the stream delivers a chunk.
    void canReuseReads().then(
      (can) => can && stream.prependOnceListener("data", () => readInto(stream)),
    );
  });
}

/** Tries the effect of the private fields once, because Node changes them in minor releases. */
export function canReuseReads(): Promise<boolean> {
  // Other runtimes copy the names of Node's private fields, and may not even survive the trial.
  if ("bun" in process.versions || "deno" in process.versions) return Promise.resolve(false);
  return (trial ??= deliversAfter(readInto));
}

/**
 * Does what the option `onread` does for a socket. HTTP/2 streams run the same code but lack the
 * option, so this sets its private fields. Does nothing on a version of Node without them.
 */
function readInto(stream: Readable): void {
  const [handleKey] = privateKeys(stream, ["kHandle"]);
  const handle = handleKey && (Reflect.get(stream, handleKey) as Handle | undefined);
  const [memory, onRead, next] = privateKeys(new Socket(), ["kBuffer", "kBufferCb", "kBufferGen"]);
  if (!handle?.useUserBuffer || !memory || !onRead || !next) return;
  const frame = Buffer.allocUnsafeSlow(FRAME_BYTES);
  Object.assign(stream, {
    [memory]: frame,
    [onRead]: (count: number): boolean => deliver(stream, frame.subarray(0, count)),
    [next]: null,
  });
  handle.useUserBuffer(frame);
}

/** Like `push`, but bytes that have to wait in the stream get memory of their own. */
function deliver(stream: Readable, bytes: Buffer): boolean {
  if (stream.readableFlowing !== true || stream.readableLength > 0) {
    return stream.push(Buffer.from(bytes));
  }
  stream.emit("data", bytes);
  // Only after a push does the stream ask for more, which reopens HTTP/2's window after a pause.
  return stream.push(NO_BYTES);
}

function privateKeys(owner: object, names: readonly string[]): (symbol | undefined)[] {
  const keys = Object.getOwnPropertySymbols(owner);
  return names.map((name) => keys.find(({ description }) => description === name));
}
