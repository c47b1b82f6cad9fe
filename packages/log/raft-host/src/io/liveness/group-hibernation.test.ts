import { expect, it } from "vitest";
import { GroupHibernation } from "./group-hibernation.ts";

/** Whether a follower agrees when its leader asks it to hibernate. */
function agrees({ pendingCount = 0, hasApplied = true }): boolean {
  const node = { leader: 1, hasReady: () => false, isSettled: () => hasApplied };
  const storage = { pendingCount };
  const hibernation = new GroupHibernation({ self: 2, node, storage, isChanging: () => false });
  hibernation.handleRequest();
  return hibernation.hibernatesWith({ type: "heartbeat-response", to: 1 });
}

it("a follower agrees to hibernate only once it has stored and applied everything", () => {
  expect(agrees({})).toBe(true);
  expect(agrees({ pendingCount: 1 })).toBe(false);
  expect(agrees({ hasApplied: false })).toBe(false);
});
