import { CodedError, encodeBase64 } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/client";
import { ERASE_HEADER, isErasureRecord } from "@stratalog/record-batch";
import { browserClock } from "../browser/browser-time.ts";
import type { RecordParts } from "../core/record-export.ts";
import type { PlaceInTopic } from "../core/record-row.ts";
import { callApi } from "./api.ts";

/** A record as a request has it. */
function recordInRequest({ key, value, headers }: RecordParts) {
  const encoded = (bytes: Uint8Array | null) => (bytes === null ? undefined : encodeBase64(bytes));
  return {
    key: encoded(key),
    value: encoded(value),
    headers: headers.map((header) => ({ key: header.key, value: encoded(header.value) })),
  };
}

/** Sends one record: to the given partition, else to its key's as the SDK does, else to any. */
export async function sendOneRecord(
  topic: string,
  record: RecordParts,
  chosen?: number,
): Promise<PlaceInTopic> {
  // A topic without erasure is no exception: the mark would take effect if that were turned on.
  if (isErasureRecord(record)) {
    const message =
      `a null value with the header ${ERASE_HEADER} would erase all records of its key for good. ` +
      "Remove the header, or use strata stream delete --erase if you mean that";
    throw new CodedError("INVALID_REQUEST", message);
  }
  const count = (await callApi("describeTopic", { name: topic })).topic?.partitions.length ?? 1;
  const partition =
    chosen ??
    (record.key === null ? browserClock.wallMs() % count : partitionOfKey(record.key, count));
  const { baseOffset } = await callApi("produce", {
    topic,
    partition,
    records: [recordInRequest(record)],
  });
  return { partition, offset: baseOffset };
}
