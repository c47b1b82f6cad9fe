import { encodeUtf8 } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { BatchBuilder } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";

const VALUES = Array.from({ length: 30 }, (_, at) => String(at).padEnd(1_000));

test("a copy outlasts a power cut, and as leader it finds the retry of a deleted record", async () => {
  const settings = ["repair.bytes.per.second=8192", "auto.replica.rebalance.enable=false"];
  using cluster = new ChangingCluster({ seed: testSeed(), founders: 3, joiners: 1, settings });
  await cluster.start(1, 2, 3);
  await cluster.createTopic();
  const produceOnce = () =>
    cluster.retried(0, (leader) => {
      const builder = new BatchBuilder({ producerId: 9, producerEpoch: 0, baseSequence: 0 });
      builder.append({ key: null, value: encodeUtf8("first"), timestampMs: 1_000 });
      return leader.produce({ batch: builder.build(), acks: "all", timeoutMs: 5_000 });
    });
  await produceOnce();
  await cluster.produce(0, VALUES);
  await cluster.retried(0, (leader) => leader.deleteRecords({ before: 6, timeoutMs: 5_000 }));
  await cluster.start(4);
  const move = { topic: "orders", partition: 0, brokers: [4, 1, 2], isDryRun: false };
  await cluster.settled(cluster.services.repairs.move(move, CALL));
  const copies = () => cluster.lines.filter((line) => line.includes("copied a replica's"));
  await cluster.pass(1_500);
  expect(copies()).toEqual([]);
  cluster.crash(4);
  await cluster.start(4);
  await cluster.reach(() => (cluster.leaderId(0) === 4 ? [] : ["broker 4 does not lead"]));
  expect(copies()).toHaveLength(1);
  expect(await produceOnce()).toMatchObject({ baseOffset: 0, duplicate: true });
  expect(await cluster.read(0)).toEqual(VALUES.slice(5));
});
