import { machineTimers, sleep } from "@stratalog/base";

/** Waits so many milliseconds on the machine's timers, which `useSteppedTime` may have replaced. */
export function delay(ms: number): Promise<void> {
  return sleep(machineTimers, ms);
}
