// Which event topic a snapshot topic belongs to. Its setting `snapshots.of` says so. A topic from
// before 0.11.0 may have none, and is recognized by its first snapshots.
import { CodedError, type ErrorCode } from "@stratalog/base";
import { askForTopic } from "../admin/topic-changes.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import { ANY_SIZE } from "../fetch/core/batch-size.ts";
import { TopicReader } from "../replay/topic-reader.ts";
import { decodeSnapshot, type EntitySnapshot } from "./core/entity-snapshot.ts";

/** What a client has found out about the topics without an owner, at one version of the metadata. */
interface Search {
  readonly version: number;
  readonly candidates: Promise<readonly string[]>;
  /** By candidate: the ids of the event topics of its snapshots. Undefined while it is empty. */
  readonly sources: Map<string, Promise<ReadonlySet<string> | undefined>>;
}

const SAMPLE = { count: 200, bytes: 4 * 1024 * 1024, bufferBytes: 256 * 1024 };
const OUT_OF_SIGHT: readonly ErrorCode[] = ["ACCESS_DENIED", "UNKNOWN_TOPIC_OR_PARTITION"];

const searches = new WeakMap<Cluster, Search>();

/** Whether a topic has no owner. */
export function lacksOwner({ cache }: Cluster, topic: string): boolean {
  return cache.topic(topic)?.snapshotsOf === undefined;
}

/** Makes `owner` the owner of a topic without one, unless it has snapshots of other event topics. */
export async function claimSnapshotTopic(
  cluster: Cluster,
  { topic, owner }: { readonly topic: string; readonly owner: string },
  signal: AbortSignal,
): Promise<void> {
  await cluster.refresh([topic, owner], signal);
  if (!lacksOwner(cluster, topic)) return;
  const own = idsOf(await cluster.topic(owner, signal));
  const sources = (await sourcesOf(cluster, topic)) ?? [];
  if ([...sources].some((id) => !own.includes(id))) return;
  const request = { name: topic, set: [{ name: "snapshots.of", value: owner }] };
  const call = { service: "AdminService", method: "alterTopicConfig", effect: "change" } as const;
  await cluster.callAny({ ...call, request, signal });
  await cluster.refresh([topic], signal);
}

/**
 * The topics with snapshots of an event topic that has erasure. Of those without an owner, it finds
 * the compacted ones that this client may read.
 */
export async function findSnapshotTopics(
  cluster: Cluster,
  topic: string,
  signal: AbortSignal | undefined,
): Promise<readonly string[]> {
  await cluster.refresh([topic], signal);
  const events = await cluster.topic(topic, signal);
  if (!events.hasErasure) return [];
  const found = [...events.snapshotTopics];
  for (const candidate of await cluster.scope.race(searchOf(cluster).candidates, signal)) {
    if (candidate === topic) continue;
    const reading = sourcesOf(cluster, candidate).catch(unlessOutOfSight);
    const sources = await cluster.scope.race(reading, signal);
    if (idsOf(events).some((id) => sources?.has(id))) found.push(candidate);
  }
  return found;
}

/** The snapshots among a topic's first records. Undefined if no record has a value. */
export async function firstSnapshots(
  cluster: Cluster,
  topic: string,
): Promise<readonly EntitySnapshot[] | undefined> {
  const { scope } = cluster;
  const reader = new TopicReader(cluster, { topic, bufferBytes: SAMPLE.bufferBytes }, { scope });
  const found: EntitySnapshot[] = [];
  let [count, bytes] = [0, 0];
  try {
    while (count < SAMPLE.count && bytes < SAMPLE.bytes) {
      const batch = await reader.nextStored({ ...ANY_SIZE, max: SAMPLE.count });
      if (batch === undefined) break;
      for (let record; (record = batch.reader.next()) !== undefined;) {
        const { keyBytes: key, valueBytes: value } = record;
        if (key === null || !value?.length) continue;
        [count, bytes] = [count + 1, bytes + value.length];
        const snapshot = decodeSnapshot(value);
        if (snapshot !== undefined) found.push(snapshot);
      }
    }
  } finally {
    reader.scope.close();
  }
  return count === 0 ? undefined : found;
}

function idsOf({ topicId, formerTopicIds }: KnownTopic): readonly string[] {
  return [topicId, ...formerTopicIds];
}

function searchOf(cluster: Cluster): Search {
  const { version } = cluster.cache;
  const known = searches.get(cluster);
  if (known?.version === version) return known;
  let candidates: Search["candidates"] | undefined;
  const search = {
    version,
    sources: new Map(),
    get candidates() {
      return (candidates ??= listCandidates(cluster).catch((error: unknown) => {
        candidates = undefined;
        throw error;
      }));
    },
  };
  searches.set(cluster, search);
  return search;
}

async function listCandidates(cluster: Cluster): Promise<readonly string[]> {
  const { signal } = cluster.scope;
  const call = { service: "MetadataService", method: "getMetadata", effect: "read" } as const;
  const { topics } = await cluster.callAny({ ...call, request: { allTopics: true }, signal });
  const found: string[] = [];
  for (const { name, keyIndex, snapshotsOf, isRestoring } of topics) {
    if (keyIndex !== "KEY_INDEX_STATE_READY" || snapshotsOf !== "" || isRestoring) continue;
    const described = await askForTopic(cluster, name, signal).catch(unlessOutOfSight);
    const policy = described?.config.find((setting) => setting.name === "cleanup.policy");
    if (policy?.value.includes("compact") === true) found.push(name);
  }
  return found;
}

async function sourcesOf(cluster: Cluster, topic: string) {
  const { sources } = searchOf(cluster);
  const idOf = ({ history }: EntitySnapshot): string => history.origin.split("/")[1] ?? "";
  const reading = sources.getOrInsertComputed(topic, () =>
    firstSnapshots(cluster, topic).then((found) => found && new Set(found.map(idOf))),
  );
  let ids: ReadonlySet<string> | undefined;
  try {
    return (ids = await reading);
  } finally {
    if (ids === undefined) sources.delete(topic);
  }
}

function unlessOutOfSight(error: unknown): undefined {
  if (OUT_OF_SIGHT.includes(CodedError.from(error).code)) return undefined;
  throw error;
}
