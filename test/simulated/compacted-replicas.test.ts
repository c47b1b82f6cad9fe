import { encodeUtf8 } from "@stratalog/base";
import { BatchBuilder, decodeBatch } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { CALL, ChangingCluster } from "./changing-cluster.ts";

const UPDATES = [
  ["a", "1"],
  ["b", "1"],
  ["a", null],
  ["b", "2"],
  ["b", "3"],
] as const;
const CONFIG = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": "100",
  "delete.retention.ms": "0",
};

test("a tombstone waits for an absent replica, and later leaders know removed batches (seed 1)", async () => {
  const settings = ["log.cleaner.backoff.ms=200", "auto.replica.rebalance.enable=false"];
  using cluster = new ChangingCluster({ seed: 1, founders: 3, joiners: 1, settings });
  await cluster.start(1, 2, 3);
  await cluster.createTopic(CONFIG);
  const produce = (baseSequence: 0 | 1 | 2 | 3 | 4) =>
    cluster.retried(0, (leader) => {
      const [key, value] = UPDATES[baseSequence];
      const builder = new BatchBuilder({ producerId: 9, producerEpoch: 0, baseSequence });
      builder.append({ key: encodeUtf8(key), value: value && encodeUtf8(value), timestampMs: 1 });
      return leader.produce({ batch: builder.build(), acks: "all", timeoutMs: 5_000 });
    });
  const offsetsLater = async (): Promise<readonly number[]> => {
    await cluster.pass(5_000);
    const request = { offset: 0, maxBytes: 4_000, minBytes: 1, maxWaitMs: 0 };
    const { batches } = await cluster.retried(0, (leader) => leader.fetch(request));
    return batches.flatMap((batch) => [...decodeBatch(batch)].map(({ offset }) => offset));
  };
  await produce(0);
  expect(await offsetsLater()).toEqual([0]);
  cluster.crash(3);
  for (const sequence of [1, 2, 3, 4] as const) await produce(sequence);
  expect(await offsetsLater()).toEqual([2, 4]);
  await cluster.start(3, 4);
  for (const id of [3, 4]) {
    const move = { topic: "orders", partition: 0, brokers: [id, 1, 2], isDryRun: false };
    await cluster.settled(cluster.services.repairs.move(move, CALL));
    await cluster.reach(() => (cluster.leaderId(0) === id ? [] : [`broker ${id} does not lead`]));
    expect(await offsetsLater()).toEqual([4]);
    expect(await produce(3)).toMatchObject({ baseOffset: 3, duplicate: true });
  }
  expect(cluster.lines.filter((line) => line.includes("copied a replica's"))).toHaveLength(1);
});
