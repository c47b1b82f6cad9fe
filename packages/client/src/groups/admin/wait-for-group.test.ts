import { expect, test, vi } from "vitest";
import { askForGroup } from "./group-changes.ts";
import { waitForGroup } from "./wait-for-group.ts";

vi.mock("./group-changes.ts", () => ({ askForGroup: vi.fn() }));

test("polls begin quickly, and slow down even while new waiters arrive", async () => {
  const to = { topic: "orders", partition: 0, offset: 0n };
  const pauses = [];
  const cluster = {
    environment: { clock: { monotonicMs: () => pauses.reduce((sum, ms) => sum + ms, 0) } },
    scope: { check() {}, sleep: async (ms) => pauses.push(ms) },
    topic: async () => ({ leaders: [1] }),
  };
  const later = [];
  vi.mocked(askForGroup).mockImplementation(async () => {
    if (pauses.length > 30) return { offsets: [{ ...to, offset: 1n }] };
    later.push(waitForGroup(cluster, "totals", { to }));
    return { offsets: [] };
  });
  await waitForGroup(cluster, "totals", { to });
  await Promise.all(later);
  expect([pauses[1], Math.round(pauses[29])]).toEqual([4, 100]);
});
