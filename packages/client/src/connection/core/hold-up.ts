import type { CodedError } from "@stratalog/base";

/** An earlier abort says nothing about the broker. */
const ABORTED_WAIT_MS_MIN = 100;
/** A timer may fire this much before its deadline. */
const TIMER_ERROR_MS = 10;

/** Whether a caller has aborted a request that a healthy broker would probably have answered. */
export function isAbortedWait({ code }: CodedError, waitedMs: number): boolean {
  return code === "ABORTED" && waitedMs >= ABORTED_WAIT_MS_MIN;
}

/** Whether a request has used up the rest of its call's time. */
export function isOutOfTime({ code }: CodedError, leftMs: number): boolean {
  return code === "REQUEST_TIMED_OUT" && leftMs < TIMER_ERROR_MS;
}
