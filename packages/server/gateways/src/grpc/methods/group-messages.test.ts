import { expect, it } from "vitest";
import { memberMessage } from "./group-messages.ts";

function report(length) {
  const owned = Array.from({ length }, (_, index) => ({ topic: `t${index}`, partitions: [0] }));
  return memberMessage({ state: { memberEpoch: 1, revision: 1, owned } }, "127.0.0.1");
}

it("a member may report as many topics as a group may have partitions", () => {
  expect(report(50_000).owned.length).toBe(50_000);
  expect(() => report(50_001)).toThrow("topics");
});
