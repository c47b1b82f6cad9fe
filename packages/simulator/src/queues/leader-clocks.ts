import type { Clock } from "@stratalog/base";
import type { PartitionMember } from "../partition/partition-process.ts";

/** Notes what the wall clocks of leaders have shown. */
export class LeaderClocks {
  /** The latest time that any replica has read while it led. */
  latestMs = 0;
  /** Whether any machine's wall clock has ever been wrong. */
  isSkewed = false;

  /** The clock for a machine's replica. */
  clockOf(member: PartitionMember): Clock {
    const { clock } = member.node;
    return {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => {
        const nowMs = clock.wallMs();
        if (member.process?.raft?.role === "leader") this.latestMs = Math.max(this.latestMs, nowMs);
        return nowMs;
      },
    };
  }
}
