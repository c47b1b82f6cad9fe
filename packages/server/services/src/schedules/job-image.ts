import { encodeBase64 } from "@stratalog/base";
import type { ScheduledJobImage } from "@stratalog/metadata";
import type { ScheduledJob } from "@stratalog/queues";

/** A schedule's job as the metadata stores it. */
export function imageOfJob({ key, value, headers }: ScheduledJob): ScheduledJobImage {
  return {
    ...(key === null ? {} : { key: encodeBase64(key) }),
    ...valueField(value),
    headers: headers.map((header) => ({ key: header.key, ...valueField(header.value) })),
  };
}

/** The inverse of `imageOfJob`. */
export function jobOfImage({ key, value, headers }: ScheduledJobImage): ScheduledJob {
  return {
    key: bytesOf(key),
    value: bytesOf(value),
    headers: headers.map((header) => ({ key: header.key, value: bytesOf(header.value) })),
  };
}

function valueField(bytes: Uint8Array | null): { readonly value?: string } {
  return bytes === null ? {} : { value: encodeBase64(bytes) };
}

function bytesOf(base64: string | undefined): Uint8Array | null {
  // The copy keeps a small value from holding on to Node's buffer pool.
  return base64 === undefined ? null : new Uint8Array(Buffer.from(base64, "base64"));
}
