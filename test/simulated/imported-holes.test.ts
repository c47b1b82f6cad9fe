import { CodedError, encodeUtf8 } from "@stratalog/base";
import { testSeeds } from "@stratalog/base/testing";
import { BatchBuilder, decodeBatch, patchBaseOffset } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";

const SEEDS = testSeeds(2);
const PAUSE_MS = 300;

/** Offsets of records, with short holes and some that take several gaps. */
function sourceOffsets(random) {
  let offset = 0;
  return Array.from({ length: 120 }, () => {
    offset += [1, 1, 2, 40, 5e9][random.below(random.below(8) === 0 ? 5 : 4)];
    return offset;
  });
}

function batchAt(offset) {
  const builder = new BatchBuilder();
  builder.append({ key: null, value: encodeUtf8(String(offset).padEnd(500)), timestampMs: 1 });
  const batch = builder.build();
  patchBaseOffset(batch, 0, offset);
  return batch;
}

/** Knows no progress but what the partition tells. Notes the highest end that was acknowledged. */
async function runImporter(cluster, offsets, endOffset, seen) {
  const sleep = () => new Promise((resolve) => cluster.kernel.schedule(PAUSE_MS, resolve));
  for (let expectedOffset = 0; seen.acknowledged < endOffset; await sleep()) {
    const some = offsets.filter((one) => one >= expectedOffset).slice(0, 3);
    const nextOffset = some.length < 3 ? endOffset : some[2] + 1;
    const range = { expectedOffset, batches: some.map(batchAt), nextOffset, timeoutMs: 1_000 };
    const before = seen.acknowledged;
    try {
      const stored = cluster
        .leaderNow(0)
        ?.importRecords(range)
        .then(() => true);
      // A process that was killed never answers.
      if ((await Promise.race([stored, sleep()])) !== true) continue;
      seen.acknowledged = Math.max(seen.acknowledged, nextOffset);
      if (nextOffset < before) seen.staleAnswers++;
      expectedOffset = nextOffset;
    } catch (error) {
      if (!CodedError.is(error)) throw error;
      if (error.code === "WRONG_EXPECTED_OFFSET") expectedOffset = error.details.actualOffset;
      else if (!error.retriable) throw error;
    }
  }
}

test.each(SEEDS)(
  "two importers keep every offset through power cuts and a move (seed %i)",
  async (seed) => {
    const settings = ["auto.replica.rebalance.enable=false"];
    using cluster = new ChangingCluster({ seed, founders: 3, joiners: 1, settings });
    await cluster.start(1, 2, 3);
    await cluster.createTopic({ "import.source": "old", "segment.bytes": "16384" });
    const offsets = sourceOffsets(cluster.random);
    const endOffset = offsets.at(-1) + 9;
    const seen = { acknowledged: 0, staleAnswers: 0 };
    const importers = Promise.all([1, 2].map(() => runImporter(cluster, offsets, endOffset, seen)));
    for (let round = 0; round < 3; round++) {
      await cluster.pass(1_000 + cluster.random.below(2_000));
      await cluster.crashAndRestart();
    }
    await cluster.start(4);
    const move = { topic: "orders", partition: 0, brokers: [4, 1, 2], isDryRun: false };
    await cluster.settled(cluster.services.repairs.move(move, CALL));
    await cluster.settled(importers);
    await cluster.reach(() => (cluster.leaderId(0) === 4 ? [] : ["broker 4 does not lead"]));

    expect(seen.staleAnswers).toBe(0);
    const found = await cluster.retried(0, async (leader) => {
      const places = [];
      const { offset: end } = await leader.listOffset("latest");
      for (let offset = 0; offset < end;) {
        const { batches, nextOffset } = await leader.read({ offset, maxBytes: 2_000 });
        for (const record of batches.flatMap((batch) => [...decodeBatch(batch)])) {
          places.push([record.offset, Number(Buffer.from(record.value).toString())]);
        }
        offset = nextOffset;
      }
      return { places, end };
    });
    expect(found).toEqual({ places: offsets.map((one) => [one, one]), end: endOffset });
  },
);
