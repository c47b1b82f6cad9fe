import type { Principal } from "./access/principal.ts";

/** Caller and time limits of one call. */
export interface Call {
  readonly principal: Principal;
  /** Remaining time for the call. */
  readonly timeoutMs: number;
  /** Aborts when the client cancelled the call or its time is over. */
  readonly signal: AbortSignal;
}

/** Share of a call's time after which it is answered; the rest is for the answer's way back. */
export const ANSWER_SHARE = 0.8;
