import { beforeEach, describe, expect, it } from "vitest";
import { CLASSIC_GROUP, ClassicHarness } from "../../testing/classic-harness.ts";
import { classicSteps, identityOf } from "../../testing/classic-steps.ts";

let harness: ClassicHarness;
const { join, joined, assignmentOf, stableGroup, heartbeat } = classicSteps(() => harness);

beforeEach(() => {
  harness = new ClassicHarness();
});

describe("a static member", () => {
  const till = { instanceId: "till-1" };

  it("that starts again has a new id and its old assignment, and nobody else notices", () => {
    const [leader, member] = stableGroup({}, till);
    const again = joined(join(till));
    expect(again).toMatchObject({ generation: member!.generation, leaderId: leader!.memberId });
    expect(again.memberId).not.toBe(member!.memberId);
    expect(heartbeat(leader!)).toEqual({ ok: true });
    const ticket = harness.sync({ ...identityOf(again), ...till, assignments: [] });
    expect(assignmentOf(ticket)).toBe(`for ${member!.memberId}`);
    const old = { ...identityOf(member!), ...till };
    expect(harness.act((group) => group.heartbeat(old))).toMatchObject({
      code: "FENCED_INSTANCE_ID",
    });
    harness.failOver();
    expect(heartbeat(again)).toEqual({ ok: true });
  });

  it("that led is told not to assign, each client in the way that it understands", () => {
    const [leader] = stableGroup(till);
    const again = joined(join(till));
    expect(again).toMatchObject({ skipAssignment: true, leaderId: again.memberId });
    expect(again.members).toHaveLength(1);
    const older = joined(join({ ...till, canSkipAssignment: false }));
    expect(older).toMatchObject({ skipAssignment: false, leaderId: again.memberId, members: [] });
    expect(leader!.generation).toBe(older.generation);
  });

  it("that joins while the others sync begins a new rebalance", () => {
    const [leader] = [joined(join(till))];
    join(till);
    harness.commit();
    expect(heartbeat(leader!)).toMatchObject({ code: "UNKNOWN_MEMBER" });
    expect(harness.group.phase).toBe("completing");
    expect(harness.state.groups.get(CLASSIC_GROUP)?.classic?.generation).toBe(2);
  });

  it("keeps its place in a rebalance that it misses", () => {
    const [leader] = stableGroup(
      { rebalanceTimeoutMs: 8_000 },
      { ...till, sessionTimeoutMs: 50_000, rebalanceTimeoutMs: 8_000 },
    );
    const again = join({ memberId: leader!.memberId, rebalanceTimeoutMs: 8_000 });
    harness.advance(8_000);
    expect(joined(again).members).toHaveLength(2);
  });
});
