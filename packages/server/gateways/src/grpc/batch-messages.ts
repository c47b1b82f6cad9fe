import {
  type ConsumeResponse,
  encodeConsumeParts,
  type Input,
  PROTOBUF_PACKAGE,
  writeMessage,
} from "@stratalog/protocol";
import type { CallStream } from "./grpc-internals.ts";

/** The method whose responses carry batches in bulk. */
export const CONSUME_PATH = `/${PROTOBUF_PACKAGE}.FetchService/Consume`;
/** Smaller batches are cheaper to copy than to write one by one. */
const UNCOPIED_BYTES_MIN = 16 * 1024;
/** A push has only a few blocks, and their copies would make the broker collect its heap often. */
const UNCOPIED_BLOCK_BYTES_MIN = 4 * 1024;

/**
 * Writes a response with large batches from their own memory; grpc-js would copy them twice.
 * Returns false for a response that is left to grpc-js. `onWritten` is not called when the stream
 * breaks: its socket may then still be sending the batches.
 */
export function tryWriteUncopied(
  stream: CallStream,
  response: Input<ConsumeResponse>,
  onWritten: () => void,
): boolean {
  // grpc-js sends the headers with the first message, and knows what to do after the end.
  if (!stream.headersSent || !stream.writable || !hasLargeBatches(response)) return false;
  writeMessage(stream, encodeConsumeParts(response), (error) => {
    if (!error && !stream.destroyed) onWritten();
  });
  return true;
}

function hasLargeBatches({ pushes = [] }: Input<ConsumeResponse>): boolean {
  let surplusBytes = 0;
  for (const { batches = [], blocks = [] } of pushes) {
    for (const { length } of blocks) surplusBytes += length - UNCOPIED_BLOCK_BYTES_MIN;
    for (const { length } of batches) surplusBytes += length - UNCOPIED_BYTES_MIN;
  }
  return surplusBytes > 0;
}

/**
 * Copies each run of small elements into one. A read leaves those where its batches lie apart: in
 * the tail cache, around aborted batches, and after recoding. Large elements are not copied.
 */
export function joinSmallBatches(batches: readonly Uint8Array[]): readonly Uint8Array[] {
  const elements: Uint8Array[] = [];
  for (let start = 0; start < batches.length;) {
    let end = start;
    while ((batches[end]?.length ?? Infinity) < UNCOPIED_BYTES_MIN) end++;
    const isRun = end > start + 1;
    elements.push(
      isRun ? Buffer.concat(batches.slice(start, end)) : (batches[start] as Uint8Array),
    );
    start = isRun ? end : start + 1;
  }
  return elements;
}
