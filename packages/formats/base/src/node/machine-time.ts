import type { Time } from "../ports/time.ts";
import { machineClock } from "./machine-clock.ts";
import { machineTimers } from "./machine-timers.ts";

/** The clocks of this machine and the timers of the event loop. */
export const machineTime: Time = { clock: machineClock, timers: machineTimers };
