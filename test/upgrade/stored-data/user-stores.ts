import type { OffsetStore, SnapshotStore, Stratalog } from "@stratalog/client";

// The stores in which users keep the SDK's state, on plain objects that fit into a description.

type Snapshots = Record<string, { header: string; states: Record<string, string> }>;
type Positions = Record<string, { offset: string; origin: string | null }>;

const toText = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
const toBytes = (text: string) => Buffer.from(text, "base64");

export function snapshotStoreOn(snapshots: Snapshots): SnapshotStore {
  return {
    async load(name) {
      if (snapshots[name] === undefined) return undefined;
      const { header, states } = snapshots[name];
      const entries = Object.entries(states).map(([key, text]) => [key, toBytes(text)] as const);
      return { header: toBytes(header), states: entries };
    },
    async save(name, change) {
      const states = snapshots[name]?.states ?? {};
      for (const [key, state] of change.put) states[key] = toText(state);
      for (const key of change.delete) delete states[key];
      snapshots[name] = { header: toText(change.header), states };
    },
    async clear(name) {
      delete snapshots[name];
    },
  };
}

/** Starts a transform that counts the records of each key in a topic of states. */
export function countWords(log: Stratalog) {
  const consumer = log.consumer({ group: "counter", topics: ["words"] });
  const running = consumer.transform({
    states: { topic: "word-states" },
    handler({ key }, { states }) {
      const value = (states.get("count") ?? 0) + 1;
      states.set("count", value);
      return [{ topic: "counts", key, value }];
    },
  });
  return { consumer, running };
}

export function offsetStoreOn(positions: Positions): OffsetStore<undefined> {
  return {
    async advance({ topic, partition }, work) {
      const name = `${topic}/${partition}`;
      const stored = positions[name] && {
        ...positions[name],
        offset: BigInt(positions[name].offset),
      };
      const { offset, origin } = await work(undefined, stored);
      positions[name] = { offset: `${offset}`, origin };
    },
  };
}
