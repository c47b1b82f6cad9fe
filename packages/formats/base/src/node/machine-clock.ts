import { performance } from "node:perf_hooks";
import type { Clock } from "../ports/clock.ts";

/** The clocks of this machine. */
export const machineClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
};
