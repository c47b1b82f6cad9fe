import { json } from "@stratalog/client";
import { percentilesOf } from "../canonical/task.ts";
import type { Measured } from "../kafka/workload.ts";
import { warmUpServers } from "../sides/warm-up-servers.ts";
import { eventOf, FOLDING, type OrderEvent } from "./event-store.ts";
import type { StratalogStore } from "./stratalog.ts";

export const SHORT_LOAD = "load of 100 events p50, ms";
export const LONG_LOAD = "load of 100,000 events with snapshots p50, ms";

const ENTITIES = [
  { key: "short", eventCount: 100, figure: SHORT_LOAD },
  { key: "long", eventCount: 100_000, figure: LONG_LOAD },
];
/** Half of the default `snapshotEvery`, which is the average number of events behind a snapshot. */
const TAIL_EVENTS = 100;
const BULK_EVENTS = 999;

const STREAM = {
  topic: "histories",
  value: json<OrderEvent>(),
  snapshots: { topic: "history-snapshots" },
  ...FOLDING,
};

/** Loads a short and a long entity in turn, each time through a new stream, which has no cached state. */
export async function longHistory(
  store: StratalogStore,
  loadCount: number,
  scale: number,
): Promise<Measured> {
  await store.createTopic(STREAM.topic, { "index.keys": "true" });
  await store.createTopic(STREAM.snapshots.topic, {
    "index.keys": "true",
    "cleanup.policy": "compact",
  });
  for (const { key, eventCount } of ENTITIES) {
    await write(store, key, (eventCount - TAIL_EVENTS) / BULK_EVENTS, BULK_EVENTS);
    await write(store, key, TAIL_EVENTS, 1);
  }
  await store.settle();
  const loadEach = async (): Promise<number[]> => {
    const timesMs: number[] = [];
    for (const { key, eventCount } of ENTITIES) {
      await using stream = store.log.stream(STREAM);
      const startMs = performance.now();
      const { state } = await stream.load(key);
      timesMs.push(performance.now() - startMs);
      if (state.count !== eventCount) throw new Error(`${key} has ${state.count} events`);
    }
    return timesMs;
  };
  await warmUpServers(store, scale, loadEach);
  const rounds: number[][] = [];
  while (rounds.length < loadCount) rounds.push(await loadEach());
  return Object.fromEntries(
    ENTITIES.map(({ figure }, at) => {
      return [figure, percentilesOf(rounds.flatMap((timesMs) => timesMs[at] ?? [])).p50];
    }),
  );
}

async function write(store: StratalogStore, key: string, updateCount: number, length: number) {
  await using stream = store.log.stream(STREAM);
  for (let update = 0; update < updateCount; update++) {
    await stream.update(key, {
      decide: ({ count }) => Array.from({ length }, (_, at) => eventOf(0, count + at).value),
    });
  }
}
