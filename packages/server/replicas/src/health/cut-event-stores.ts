// An event store whose first records are gone is served below `LEVEL.acceptedStarts`, and refused
// from then on. So that level must not begin by itself, which would stop a running service.
import { type BrokerId, type GroupNumber, shape } from "@stratalog/base";
import {
  brokersOf,
  groupShape,
  hasLostEvents,
  keepsEveryEvent,
  LEVEL,
  type MetadataImage,
  type TopicImage,
} from "@stratalog/metadata";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";

type Replicas = Pick<ReplicaRegistry, "running">;

/** The first offsets of the event stores' replicas that run on a broker. */
const STARTS = declareCall({
  method: "replicas.event-starts",
  callers: "members",
  request: jsonBody(shape.object({})),
  answer: jsonBody(
    shape.object({
      starts: shape.list(shape.object({ group: groupShape, startOffset: shape.integer(0) })),
    }),
  ),
});

const CALL = { timeoutMs: 1_000 };

/** Answers `findCutEventStores`. Returns a function for this broker's warnings of such stores. */
export function serveCutEventStores(
  { calls, view }: Pick<LocalBroker, "calls" | "view">,
  replicas: Replicas,
): () => readonly string[] {
  STARTS.serve(calls, () => ({ starts: ownStarts(replicas) }));
  return () => {
    const stores = eventStores(view.image);
    if (stores.length === 0) return [];
    const starts = highestStarts(ownStarts(replicas));
    return stores.filter((topic) => isCut(topic, starts)).map(cutText);
  };
}

/**
 * Why the next feature level must wait for an operator. The previous release does not know the
 * call that this makes, so every broker must support that level.
 */
export async function findCutEventStores({
  calls,
  view,
}: Pick<LocalBroker, "calls" | "view">): Promise<readonly string[]> {
  const stores = eventStores(view.image);
  const brokers = new Set<BrokerId>(
    stores.flatMap(({ partitions }) => partitions.flatMap(({ replicas }) => brokersOf(replicas))),
  );
  const answers = await Promise.all(
    Array.from(brokers, (id) => STARTS.ask(calls, id, {}, CALL).catch(() => undefined)),
  );
  const starts = highestStarts(answers.flatMap((answer) => answer?.starts ?? []));
  return stores.flatMap((topic) => {
    if (isCut(topic, starts)) return cutText(topic);
    if (topic.partitions.every(({ group }) => starts.has(group))) return [];
    return (
      `a partition of topic ${topic.name} has no running replica, so it is unknown whether its ` +
      "key index can still be used at the next feature level"
    );
  });
}

function eventStores({ featureLevel, topics }: MetadataImage): readonly TopicImage[] {
  if (featureLevel >= LEVEL.acceptedStarts) return [];
  return [...topics.values()].filter(({ config }) => keepsEveryEvent(config));
}

function ownStarts(replicas: Replicas) {
  return [...replicas.running()].flatMap(({ wanted, group, replica: { service } }) => {
    // A replica that replays its log may not have come to a deletion yet.
    if (!service || group.isReplaying || !keepsEveryEvent(wanted.topic.config)) return [];
    return { group: group.group, startOffset: service.logStartOffset };
  });
}

function highestStarts(starts: ReturnType<typeof ownStarts>): ReadonlyMap<GroupNumber, number> {
  const ascending = starts.toSorted((a, b) => a.startOffset - b.startOffset);
  return new Map(ascending.map(({ group, startOffset }) => [group, startOffset]));
}

function isCut({ config, partitions }: TopicImage, starts: ReadonlyMap<GroupNumber, number>) {
  return partitions.some(({ group, partition }) =>
    hasLostEvents(config, { partition, startOffset: starts.get(group) ?? 0 }),
  );
}

function cutText({ name }: TopicImage): string {
  return (
    `topic ${name} has a key index and has lost its first records, so its entities may lack ` +
    `events. Feature level ${LEVEL.acceptedStarts} refuses its reads by key and conditional ` +
    "appends, and therefore does not begin by itself. If its events should expire, give it its " +
    "own retention.ms. Otherwise run `strata cluster upgrade finish`, and right after that " +
    `\`strata stream accept-loss ${name}\``
  );
}
