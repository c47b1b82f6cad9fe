import { expect, test } from "vitest";
import { summed } from "./access-activity.ts";
import { refusalFromWire } from "./access-messages.ts";

test("a sum has the fields of its need, also when the newest refusal is from a broker without them", () => {
  const sent = { event: "denied", user: "shop", needs: "read on topic a", peer: "::1", count: 2 };
  const fields = { right: "read", resource: "topic", name: "a" };
  const refusals = [
    { ...sent, ...fields, lastMs: 1 },
    { ...sent, lastMs: 2 },
  ];
  expect(summed(refusals.map(refusalFromWire))).toStrictEqual([
    { ...sent, ...fields, lastMs: 2, count: 4 },
  ]);
});
