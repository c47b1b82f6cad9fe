import { machineTimers } from "@stratalog/base";

/** Waits so many milliseconds on the machine's timers, which `useSteppedTime` may have replaced. */
export function delay(ms: number): Promise<void> {
  return new Promise((resolve) => void machineTimers.after(ms, resolve));
}
