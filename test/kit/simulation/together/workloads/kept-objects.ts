import { must } from "@stratalog/simulator";
import type { Workload } from "../../runner/simulation.ts";
import { STORE_TIMES } from "../../runner/world.ts";
import { Ledger } from "../ledger.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** The topic's id, the partition and the end offset in the name of an object of records. */
const OBJECT_NAME = /^[^/]+\/([^/]+)\/(\d+)\/(?:whole\/[^/]+\/)?([0-9a-f]{14})-/;
/** Brokers take clocks for equal if they differ by less. */
const SKEW_MS = 1_000;
/** A sweep backs off for up to a minute, and wrong clocks lengthen the retention. */
const PATIENCE_MS = 120_000;

/** The objects of deleted records stay in the bucket for the backup retention, and then leave it. */
export function keptObjects(retentionMs: number, hasLateListings: boolean): Workload<SharedTopic> {
  return {
    canUse: (topic) => topic.has("archive") && topic.has("retention"),
    open: ({ world, ending }, topics) => {
      const [ledger, { cluster, bucket, coverage }] = [Ledger.of(world), world];
      const partitions = topics.flatMap((topic) =>
        world.places(topic.name).map(({ partition }) => ({
          topic,
          partition,
          topicId: "",
          keptMs: topic.has("compaction") || topic.has("erasure") ? 0 : retentionMs,
          starts: [{ offset: 0, sinceMs: 0 }],
        })),
      );
      /** Undefined for the objects of other topics, and for those without records. */
      const fateOf = (name: string) => {
        const [, id, number, end = ""] = OBJECT_NAME.exec(name) ?? [];
        const own = partitions.find(
          (one) => one.topicId === id && one.partition === Number(number),
        );
        const start = own?.starts.find(({ offset }) => offset >= Number.parseInt(end, 16));
        return own && { keptMs: own.keptMs, dueMs: (start?.sinceMs ?? Infinity) + own.keptMs };
      };
      const listedMs = new Map<string, number>();
      const early: string[] = [];
      const [put, remove] = [bucket.put.bind(bucket), bucket.delete.bind(bucket)];
      bucket.put = (name, ...rest) => {
        listedMs.set(name, world.nowMs + (hasLateListings ? STORE_TIMES.lateListingMs : 0));
        return put(name, ...rest);
      };
      bucket.delete = (name, signal) => {
        const fate = fateOf(name);
        if (fate !== undefined && fate.keptMs > 0) {
          const leftMs = Math.round(fate.dueMs - world.nowMs);
          if (leftMs > SKEW_MS) early.push(`${name} left the bucket ${leftMs} ms early`);
          coverage.add("kept object expired");
        }
        return remove(name, signal);
      };
      // An object that appears after its sweep waits for the repeated one, which no run reaches.
      const isLeft = (name: string): boolean => {
        const dueMs = fateOf(name)?.dueMs ?? Infinity;
        return dueMs < Infinity && Number(listedMs.get(name)) < dueMs;
      };
      const leftovers = () =>
        bucket
          .names()
          .filter(isLeft)
          .map((name) => `the bucket still has the deleted records of ${name}`);
      return {
        prepare: async () => {
          await ending.reach(() =>
            topics.flatMap(({ name }) =>
              cluster.image.topicIds.has(name) ? [] : `${name} is unknown`,
            ),
          );
          for (const one of partitions)
            one.topicId = String(cluster.image.topicIds.get(one.topic.name));
        },
        watch: () => {
          must(early.length === 0, early[0] ?? "");
          for (const { topic, partition, starts } of partitions) {
            const offset = ledger.logStart(topic, partition);
            if (offset !== starts.at(-1)?.offset) starts.push({ offset, sinceMs: world.nowMs });
          }
        },
        check: () => ending.reach(leftovers, PATIENCE_MS),
      };
    },
  };
}
