import type { Clock } from "@stratalog/base";
import { overriding } from "../overriding.ts";

/** Notes what the wall clocks of leaders have shown. */
export class LeaderClocks {
  /** The latest time that any replica has read while it led. */
  latestMs = 0;
  /** Whether any machine's wall clock has ever been wrong. */
  isSkewed = false;

  /** The clock for a machine's replica. */
  watch(clock: Clock, isLeader: () => boolean): Clock {
    return overriding(clock, {
      wallMs: () => {
        const nowMs = clock.wallMs();
        if (isLeader()) this.latestMs = Math.max(this.latestMs, nowMs);
        return nowMs;
      },
    });
  }
}
