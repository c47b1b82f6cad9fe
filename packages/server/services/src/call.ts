import type { Principal } from "./access/principal.ts";

/** Caller and time limits of one call. */
export interface Call {
  readonly principal: Principal;
  /** Remaining time for the call. */
  readonly timeoutMs: number;
  /** Aborts when the client cancelled the call or its time is over. */
  readonly signal: AbortSignal;
}

/** A call of a method that can also check its change without making it. */
export interface DryRunCall extends Call {
  readonly isDryRun?: boolean;
}

/** Share of `timeoutMs` that a service may spend waiting; the rest is for sending the answer. */
export const ANSWER_SHARE = 0.8;
