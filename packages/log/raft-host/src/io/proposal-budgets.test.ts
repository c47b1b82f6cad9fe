import { expect, it } from "vitest";
import { proposalBudgets } from "./leadership.ts";

it("many groups that commit nothing leave room for another one", () => {
  const { data } = proposalBudgets({ uncommittedBytesMax: 32, hostUncommittedBytesMax: 512 });
  for (let round = 0; round < 32; round++) {
    for (let group = 1; group <= 100; group++) if (data.hasRoom(group, 1)) data.open(group, 1);
  }
  expect(data.totalBytes).toBeGreaterThan(256);
  expect(data.hasRoom(101, 4)).toBe(true);
});
