import type { BackedUpGroup, ProgressBackup } from "@stratalog/archive";
import { type MetadataImage, topicsByName } from "@stratalog/metadata";
import { inputsOf } from "./resume-group.ts";
import type { Resumed } from "./resumption.ts";

interface Pipeline {
  readonly image: MetadataImage;
  readonly groups: readonly BackedUpGroup[];
  readonly backups: readonly ProgressBackup[];
}

/**
 * Marks the groups and queues that repeated work can reach. A result that is written
 * again is a new record to its readers, so they repeat their results too, at any offset.
 */
export function followChains(
  consumers: readonly Resumed[],
  pipeline: Pipeline,
): readonly Resumed[] {
  const { image, groups } = pipeline;
  const outputs = outputsByGroup(pipeline);
  const inputs = new Map(groups.map((group) => [group.groupId, inputsOf(group)]));
  const readers = Map.groupBy(
    consumers.flatMap((reader) => {
      const { name, topic } = reader;
      const topicIds =
        topic === undefined ? [...(inputs.get(name) ?? [])] : [image.topicIds.get(topic)];
      return topicIds.map((topicId) => ({ topicId, reader }));
    }),
    ({ topicId }) => topicId,
  );
  const writers = new Map<Resumed, Set<string>>();
  // The loop also visits what is added to the set, but only once, so it ends in a cycle too.
  const repeating = new Set(consumers.filter(hasOwnRepeats));
  for (const { kind, name } of repeating) {
    if (kind === "queue") continue;
    const written = [...(outputs.get(name) ?? [])];
    for (const { reader } of written.flatMap((topicId) => readers.get(topicId) ?? [])) {
      writers.getOrInsert(reader, new Set()).add(name);
      repeating.add(reader);
    }
  }
  return consumers.map(
    (one): Resumed => ({
      ...one,
      repeatsAfter: [...(writers.get(one) ?? [])].toSorted(),
      ...(repeating.size > 0 && { repeats: repeating.has(one) ? "expected" : "possible" }),
    }),
  );
}

function hasOwnRepeats({ pendingCount, lostCount = 0, uncommittedCount = 0 }: Resumed): boolean {
  return pendingCount + lostCount + uncommittedCount > 0;
}

/** The ids of the topics that each group's transactions have written to. */
function outputsByGroup({ image, backups }: Pipeline): ReadonlyMap<string, ReadonlySet<string>> {
  const topicIds = new Map<number, string>(
    topicsByName(image).flatMap(({ topicId, partitions }) =>
      partitions.map(({ group }) => [group, topicId] as const),
    ),
  );
  const outputs = new Map<string, ReadonlySet<string>>();
  for (const { groups, ends } of backups) {
    const writes = Map.groupBy(
      ends.flatMap(({ group, producers }) =>
        producers.map(({ producerId }) => ({ producerId, group })),
      ),
      ({ producerId }) => producerId,
    );
    for (const { groupId, transactions } of groups) {
      const written = (transactions?.producerIds ?? [])
        .flatMap((producerId) => writes.get(producerId) ?? [])
        .flatMap(({ group }) => topicIds.get(group) ?? []);
      outputs.set(groupId, new Set([...(outputs.get(groupId) ?? []), ...written]));
    }
  }
  return outputs;
}
