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
