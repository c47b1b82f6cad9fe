import { CodedError, encodeUtf8 } from "@stratalog/base";

/** A job's progress: a finite number, or another small value that JSON can represent. */
export type JobProgress = number | string | boolean | object;

const BYTES_MAX = 1_024;
const BYTES_PER_CHARACTER_MAX = 3;

/**
 * Checks a progress and returns its JSON text. A number is returned as it is, since most are
 * overwritten before they are sent. Throws INVALID_REQUEST.
 */
export function encodeProgress(progress: unknown): number | string {
  if (typeof progress === "number" && Number.isFinite(progress)) return progress;
  let json: string | undefined;
  try {
    json = JSON.stringify(progress);
  } catch (cause) {
    const message = `progress cannot be written as JSON: ${CodedError.from(cause).message}`;
    throw new CodedError("INVALID_REQUEST", message, { cause });
  }
  if (json === undefined || json === "null") {
    const shown = typeof progress === "function" ? "a function" : String(progress);
    const message = `progress is ${shown}; pass a finite number or a small JSON value`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  if (json.length * BYTES_PER_CHARACTER_MAX <= BYTES_MAX) return json;
  const { length } = encodeUtf8(json);
  if (length <= BYTES_MAX) return json;
  const message = `progress has ${length} bytes as JSON; it may have ${BYTES_MAX}`;
  throw new CodedError("INVALID_REQUEST", message);
}
