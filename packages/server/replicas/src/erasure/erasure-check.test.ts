import { brokerId, groupNumber } from "@stratalog/base";
import { expect, test } from "vitest";
import { ErasureCheck } from "./erasure-check.ts";

test("a copy that begins after its broker has answered is found by the second round", async () => {
  // The copy takes its records from a replica that erases them before it answers.
  const pathsByRound = [[], ["groups/5-2"]];
  const erased = { log: { erasedOffset: 10, isDamaged: false } };
  const local = {
    brokerId: brokerId(1),
    view: { image: { brokers: new Map([[1, {}]]), topics: new Map(), deletedTopics: new Map() } },
    calls: { handle: () => {} },
    logs: {
      group: () => ({ descriptor: { replicaEpoch: 1 } }),
      leftovers: { pathsOf: () => Promise.resolve(pathsByRound.shift()) },
    },
  };
  const eraser = { replicas: new Map([[5, erased]]), pendingOf: () => undefined };
  const waits = await new ErasureCheck(local, eraser).waitsFor(groupNumber(5), 3);
  expect(waits).toMatchObject([{ kind: "files", brokerId: 1 }]);
});
