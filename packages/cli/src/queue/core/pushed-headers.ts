import { encodeUtf8 } from "@stratalog/base";
import type { Job } from "@stratalog/client";

/** All but the characters of an HTTP token, and `%` and upper case, which HTTP does not keep. */
const UNSAFE_IN_NAME = /[^a-z0-9!#$&'*+.^_`|~-]/g;
/** All but printable ASCII, and `%`, and a space at either end, which HTTP drops. */
const UNSAFE_IN_VALUE = /[^ -$&-~]|^ | $/g;

type DescribedJob = Pick<
  Job,
  | "address"
  | "attempt"
  | "priority"
  | "token"
  | "keyBytes"
  | "headers"
  | "scheduleName"
  | "scheduledAt"
>;

/** The HTTP headers that describe a job. They are printable ASCII, whatever the job holds. */
export function pushedHeaders(job: DescribedJob, queue: string): Record<string, string> {
  const headers: Record<string, string> = {
    "stratalog-queue": percentEncoded(encodeUtf8(queue), UNSAFE_IN_VALUE),
    "stratalog-address": job.address,
    "stratalog-attempt": String(job.attempt),
    "stratalog-priority": String(job.priority),
    "stratalog-fencing-token": String(job.token),
  };
  const { keyBytes, scheduleName, scheduledAt } = job;
  if (keyBytes !== null) headers["stratalog-key"] = percentEncoded(keyBytes, UNSAFE_IN_VALUE);
  // The job's own headers say this too, but nginx drops those because of the dot in their names.
  if (scheduleName !== undefined) {
    headers["stratalog-schedule"] = percentEncoded(encodeUtf8(scheduleName), UNSAFE_IN_VALUE);
  }
  if (scheduledAt !== undefined) headers["stratalog-scheduled-at"] = scheduledAt.toISOString();
  const own = new Map<string, string[]>();
  for (const { key, value } of job.headers) {
    const name = `stratalog-header-${percentEncoded(encodeUtf8(key), UNSAFE_IN_NAME)}`;
    own.getOrInsert(name, []).push(percentEncoded(value ?? new Uint8Array(), UNSAFE_IN_VALUE));
  }
  for (const [name, values] of own) {
    // Servers join the values of a repeated name with commas, so their own commas must differ.
    const parts = values.length > 1 ? values.map((each) => each.replaceAll(",", "%2C")) : values;
    headers[name] = parts.join(", ");
  }
  return headers;
}

function percentEncoded(bytes: Uint8Array, unsafe: RegExp): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte))
    .join("")
    .replace(
      unsafe,
      (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`,
    );
}
