import { CodedError, encodeUtf8, messageOf } from "@stratalog/base";
import type { JobResult } from "@stratalog/protocol";
import { RESULT_BYTES_MAX, resultTooLarge } from "@stratalog/record-batch";
import { asBuffer } from "../runtime/as-buffer.ts";
import { copyBytes } from "../core/copy-bytes.ts";
import { checkNull } from "../core/serdes/non-null.ts";
import type { Outcome } from "./core/settlement.ts";
import { mayKeepBytes, type Serde } from "../core/serdes/serde.ts";
import { encodeField } from "../produce/field-encoding.ts";

const DONE_WITH_NOTHING: Outcome = { action: "done", result: {} };
const PROBLEM_LENGTH_MAX = 400;

/** The outcome of a job that has returned a value. A bad value must not make the work run again. */
export function doneWith(returned: unknown, serde: Serde<unknown>): Outcome {
  if (returned === undefined) return DONE_WITH_NOTHING;
  return { action: "done", result: resultOf(returned, serde) };
}

function resultOf(returned: unknown, serde: Serde<unknown>): Partial<JobResult> {
  try {
    const bytes = encodeField(returned, serde, (text) => {
      refuseBytesAsJson(returned, serde, text);
      return encodeUtf8(text);
    });
    if (bytes === null) return { isNull: true };
    if (bytes instanceof Promise) return { problem: "the serde of results must be synchronous" };
    if (bytes.length > RESULT_BYTES_MAX) return { problem: resultTooLarge(bytes.length) };
    // The application may use its buffer again before the report is sent.
    return { value: new Uint8Array(bytes) };
  } catch (error) {
    const why = messageOf(error).slice(0, PROBLEM_LENGTH_MAX);
    return { problem: `the value could not be serialized: ${why}` };
  }
}

/** JSON turns bytes into an object of numbers, which a caller would take for the result. */
function refuseBytesAsJson(returned: unknown, serde: Serde<unknown>, text: string): void {
  if (!ArrayBuffer.isView(returned) || mayKeepBytes(serde) || !text.startsWith("{")) return;
  const advice = "pass `result: bytes` to the queue of the worker and to that of the caller";
  throw new CodedError("SERDE_FAILED", `bytes do not survive JSON: ${advice}`);
}

/** What the job has returned. Throws SERDE_FAILED. */
export function returnedBy({ value, isNull }: JobResult, serde: Serde<unknown>): unknown {
  if (value === undefined) return isNull ? checkNull(null, serde) : undefined;
  try {
    return serde.deserialize(asBuffer(mayKeepBytes(serde) ? copyBytes(value) : value));
  } catch (cause) {
    const message = `the value could not be deserialized: ${messageOf(cause)}`;
    throw new CodedError("SERDE_FAILED", message, { cause });
  }
}
