import { CodedError } from "@stratalog/base";
import { partitionName, type TopicPartition } from "./topic-partition.ts";

/** What to do instead of transferring the buffer that a record shares with others. */
export const COPY_BEFORE_TRANSFER = "transfer a copy instead, as in new Uint8Array(record.value)";

/** The error for reading a record whose buffer is detached. */
export function bytesTransferred(at: TopicPartition & { readonly position: number }): CodedError {
  const { topic, partition, position: offset } = at;
  return new CodedError(
    "INVALID_REQUEST",
    `${partitionName(at)} at ${offset} cannot be read, because the ArrayBuffer with its bytes was ` +
      `transferred: ${COPY_BEFORE_TRANSFER}`,
    { details: { topic, partition, offset } },
  );
}
