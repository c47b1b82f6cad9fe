import { encodeUtf8, messageOf } from "@stratalog/base";

/** A job's progress: a finite number, or another small value that JSON can represent. */
export type JobProgress = number | string | boolean | object;

const BYTES_MAX = 1_024;
const BYTES_PER_CHARACTER_MAX = 3;

/**
 * Checks a progress and returns its JSON text. A number is returned as it is, since most are
 * overwritten before they are sent.
 */
export function encodeProgress(progress: unknown): number | string | { readonly problem: string } {
  if (typeof progress === "number" && Number.isFinite(progress)) return progress;
  let json: string | undefined;
  try {
    json = JSON.stringify(progress);
  } catch (cause) {
    return { problem: `progress cannot be written as JSON: ${messageOf(cause)}` };
  }
  if (json === undefined || json === "null") {
    const shown = typeof progress === "function" ? "a function" : String(progress);
    return { problem: `progress is ${shown}; pass a finite number or a small JSON value` };
  }
  if (json.length * BYTES_PER_CHARACTER_MAX <= BYTES_MAX) return json;
  const { length } = encodeUtf8(json);
  if (length <= BYTES_MAX) return json;
  return { problem: `progress has ${length} bytes as JSON; it may have ${BYTES_MAX}` };
}
