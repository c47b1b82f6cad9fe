import { CodedError } from "@stratalog/base";
import type { ConsoleMethod } from "./console-methods.ts";

/** One call of a page. */
export interface ConsoleCall {
  readonly method: ConsoleMethod;
  /** The request as protobuf. */
  readonly request: Buffer;
  readonly timeoutMs: number;
}

/**
 * Makes a call for the sender of one HTTP request: at a broker, or at the nearest one for
 * undefined. Resolves with the decoded response.
 */
export type CallTarget = (broker: number | undefined, call: ConsoleCall) => Promise<unknown>;

/** A hint may be one election old, so a second one is followed too. */
const HINTS_MAX = 2;

/** Makes a call, and again at the leader or coordinator that a refusal names. */
export async function callLeader(
  target: CallTarget,
  first: number | undefined,
  call: ConsoleCall,
): Promise<unknown> {
  let broker = first;
  for (let hintCount = 0; ; hintCount++) {
    try {
      return await target(broker, call);
    } catch (error) {
      broker = hintOf(error);
      if (broker === undefined || hintCount === HINTS_MAX) throw error;
    }
  }
}

/** Both codes mean that the call had no effect, so a change may be sent again. */
function hintOf(error: unknown): number | undefined {
  if (!CodedError.is(error) || error.outcomeUnknown) return undefined;
  if (error.code !== "NOT_LEADER" && error.code !== "NOT_COORDINATOR") return undefined;
  const { leaderId } = error.details;
  return typeof leaderId === "number" ? leaderId : undefined;
}
