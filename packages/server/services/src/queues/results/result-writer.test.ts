import { ByteBudget } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { ProduceBackpressure } from "../../produce/produce-backpressure.ts";
import { ResultWriter } from "./result-writer.ts";

const MIB = 1024 * 1024;
const result = { value: new Uint8Array(MIB / 2) };

/** A writer for the queues "quick" and "slow". The results of "slow" wait for `slowAppends`. */
function openWriter() {
  const time = new ManualTime();
  const backpressure = new ProduceBackpressure(new ByteBudget(64 * MIB), time);
  const slowAppends = Promise.withResolvers();
  const names = ["quick", "slow"];
  const image = {
    topicIds: new Map(names.map((name) => [`__stratalog_results.${name}.id`, name])),
    topics: new Map(names.map((name) => [name, { name, partitions: [{ group: name }] }])),
  };
  const writer = new ResultWriter({
    backpressure,
    clock: time,
    partitionClock: time,
    timers: time,
    metadata: { image },
    finder: { current: ({ name }) => ({ queue: { name, queueId: "id", keepResultsMs: 1_000 } }) },
    leaders: { leaderOf: () => ({ leader: 1 }) },
    queueLeaders: {
      queuesAt: (_, group) => ({
        results: { append: async () => group === "slow" && (await slowAppends.promise) },
      }),
    },
  });
  const store = (name: string, length = 1) => {
    const jobs = Array.from({ length }, (_, offset) => ({ offset, token: 1, worker: "", result }));
    const queues = { finishing: () => ({ term: 1, jobs }), renew: async () => {} };
    return writer
      .store(queues, { queue: { name } }, async () => "settled")
      .catch(({ code }) => code);
  };
  return { time, backpressure, slowAppends, store };
}

it("leaves room for producers and other queues while one queue's results are slow", async () => {
  const { time, backpressure, slowAppends, store } = openWriter();
  const [crowd, late] = [store("slow", 200), store("slow")];
  expect(backpressure.usedBytes).toBeGreaterThan(100 * MIB);
  expect(backpressure.budget.isExhausted).toBe(false);
  expect(await store("quick")).toBe("settled");
  await time.advanceAsync(1_000);
  expect(await late).toBe("THROTTLED");
  slowAppends.resolve();
  expect(await crowd).toBe("settled");
  expect([backpressure.usedBytes, backpressure.budget.usedBytes, time.pendingCount]).toEqual([
    0, 0, 0,
  ]);
});

it("waits in line with the producers that have filled the broker", async () => {
  const { time, backpressure, store } = openWriter();
  const shares = Array.from({ length: 4 }, () => backpressure.shareOf({}));
  for (const share of shares) backpressure.take(share, 16 * MIB);
  const storing = store("quick");
  await time.advanceAsync(500);
  backpressure.release(shares[0], MIB);
  backpressure.take(shares[0], MIB);
  expect(await storing).toBe("settled");
});
