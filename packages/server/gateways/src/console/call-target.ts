import { HINTS_MAX, hintedBroker } from "../leader-address.ts";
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
      broker = hintedBroker(error);
      if (broker === undefined || hintCount === HINTS_MAX) throw error;
    }
  }
}
