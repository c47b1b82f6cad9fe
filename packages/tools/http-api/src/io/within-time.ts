import { CodedError } from "@stratalog/base";
import { GATEWAY_LIMITS } from "../core/limits.ts";

/** Makes a call of the SDK that only reads. Its own time limit is longer than the gateway's. */
export async function withinTime<T>(
  call: (options: { readonly signal: AbortSignal }) => Promise<T>,
  limitMs: number = GATEWAY_LIMITS.waitMs,
): Promise<T> {
  try {
    return await call({ signal: AbortSignal.timeout(limitMs) });
  } catch (error) {
    throw CodedError.from(error).code === "ABORTED" ? clusterTimedOut() : error;
  }
}

/** The error for a call that has reached the gateway's time limit. */
export function clusterTimedOut({ outcomeUnknown = false } = {}): CodedError {
  const message =
    "the cluster has not answered in time: its brokers may be down, or the token may be over a " +
    "quota. The gateway's log may name the cause";
  return new CodedError("REQUEST_TIMED_OUT", message, { outcomeUnknown });
}
