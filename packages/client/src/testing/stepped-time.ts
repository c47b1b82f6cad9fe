import { setTimeout as sleep } from "node:timers/promises";
import { machineClock, machineTimers } from "@stratalog/base";
import { DEADLINES, ManualTime } from "@stratalog/base/testing";

/** The time that passes in one step. A step takes at least one turn and one real millisecond. */
const STEP_MS = 5;
/**
 * The time stops here, just short of the client's long timeouts. Otherwise one of those could bring
 * about what a test waits for, and hide a fault.
 */
const END_MS = 29_000;

/**
 * Makes the machine's clock and timers count turns of the event loop, and returns the function that
 * restores them. Fake brokers share that loop, so they answer within a few steps however long the
 * process stalls. Short timeouts and `delay` then mean the same on every machine, and an idle wait
 * takes a quarter of its time.
 */
export function useSteppedTime(): () => void {
  // grpc-js compares deadlines with the real date. From a clock this far ahead, none expires.
  const time = new ManualTime({ wallStartMs: machineClock.wallMs() + DEADLINES.testMs });
  const [clock, timers] = [{ ...machineClock }, { ...machineTimers }];
  machineClock.monotonicMs = () => time.monotonicMs();
  machineClock.wallMs = () => time.wallMs();
  machineTimers.after = (delayMs, task) => time.after(delayMs, task);
  const end = new AbortController();
  void step(time, end.signal);
  return () => {
    end.abort();
    Object.assign(machineClock, clock);
    Object.assign(machineTimers, timers);
  };
}

async function step(time: ManualTime, signal: AbortSignal): Promise<void> {
  while (!signal.aborted && time.monotonicMs() < END_MS) {
    await time.advanceAsync(STEP_MS);
    await sleep(1);
  }
}
