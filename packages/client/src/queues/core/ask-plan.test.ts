import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type AskSource, planAsks } from "./ask-plan.ts";

const IDLE = { hasJobs: false, openCount: 0, askedCount: 0, isWaiting: false, lastAskId: 0 };

function plan(room: number, ...brokers: Partial<AskSource>[]) {
  const sources = brokers.map((fields, id) => ({ ...IDLE, ...fields, id }));
  const { recalls, asks } = planAsks(sources, { room, prefetchCount: 0 });
  return [
    ...recalls.map(({ id }) => `recall ${id}`),
    ...asks.map(
      ({ source, maxJobs, waits }) => `${waits ? "wait" : "take"} ${maxJobs} at ${source.id}`,
    ),
  ];
}

describe("the plan of a worker's asks", () => {
  const waiting = (askedCount: number) => ({ askedCount, openCount: 1, isWaiting: true });

  it("lets room wait at every broker while none has jobs", () => {
    expect(plan(8, {}, {})).toEqual(["wait 2 at 0", "wait 2 at 0", "wait 2 at 1", "wait 2 at 1"]);
  });

  it("moves the room to a broker that has jobs", () => {
    expect(plan(9, waiting(4), { hasJobs: true })).toEqual(["recall 0", "take 5 at 1"]);
  });

  it("gives one free slot to the brokers in turn", () => {
    const busy = [3, 1, 2].map((lastAskId) => ({ hasJobs: true, lastAskId }));
    expect(plan(1, ...busy)).toEqual(["take 1 at 1"]);
  });

  it("does not send more to a broker that has not answered its share", () => {
    const hanging = { hasJobs: true, askedCount: 5, openCount: 1 };
    expect(plan(10, hanging, { hasJobs: true })).toEqual(["take 5 at 1"]);
  });

  it("gathers free slots while an ask waits, and recalls asks beyond the room", () => {
    expect(plan(20, waiting(19))).toEqual([]);
    expect(plan(2, waiting(3))).toEqual(["recall 0"]);
  });

  it("never asks for more than the room, and always for something", async () => {
    const source = fc.record({ hasJobs: fc.boolean(), askedCount: fc.nat(20) });
    const brokers = fc.array(source, { minLength: 1, maxLength: 6 });
    await fc.assert(
      fc.property(brokers, fc.nat(100), (given, room) => {
        const sources = given.map((one) => ({
          ...IDLE,
          ...one,
          openCount: Math.sign(one.askedCount),
        }));
        const before = sources.reduce((sum, { askedCount }) => sum + askedCount, 0);
        const { asks } = planAsks(sources, { room, prefetchCount: 0 });
        const asked = asks.reduce((sum, { maxJobs }) => sum + maxJobs, 0);
        expect(asked).toBeLessThanOrEqual(Math.max(0, room - before));
        expect(before + asked > 0 || room === 0).toBe(true);
      }),
    );
  });
});
