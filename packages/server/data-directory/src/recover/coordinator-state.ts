import type { GroupNumber } from "@stratalog/base";
import { COORDINATORS, type StoredCoordinator } from "@stratalog/coordinators";
import { type PartitionKey, toPartitionKey } from "@stratalog/groups";
import { frameCodec, type GroupDescriptor } from "@stratalog/log-store";
import type { SurveyedOffset } from "./directory-survey.ts";
import type { StoppedDirectory } from "./stopped-directory.ts";

/** For each partition, the highest offset that the state of a coordinator's replica holds. */
export function highestCommitted(
  stopped: StoppedDirectory,
  { group, topic }: GroupDescriptor,
): Promise<readonly SurveyedOffset[]> {
  return COORDINATORS.kindOf(topic).recover.highestOffsets(storedOf(stopped, group));
}

/**
 * Sets the state of a coordinator's replica back to the ends of partitions that have lost records.
 *
 * Appends to its log in its current term. The caller must make sure that no other replica has
 * entries of that term.
 */
export async function rewindCoordinator(
  stopped: StoppedDirectory,
  { group, topic }: GroupDescriptor,
  endOffsets: ReadonlyMap<PartitionKey, number>,
): Promise<void> {
  const { recover } = COORDINATORS.kindOf(topic);
  const { after, payloads } = await recover.rewind(storedOf(stopped, group), (topicId, partition) =>
    endOffsets.get(toPartitionKey(topicId, partition)),
  );
  const { hardState, nextOffset, lastIndex } = stopped.logs.view(group);
  const frames = payloads.map((payload, at) =>
    frameCodec.create({
      kind: "command",
      term: hardState.term,
      index: after.index + 1 + at,
      baseOffset: nextOffset,
      span: 0,
      payload,
    }),
  );
  // A snapshot ahead of the log means that the broker stopped between storing its leader's snapshot
  // and resetting its log. The reset is made up for here.
  const reset = after.index > lastIndex && { reset: { ...after, nextOffset } };
  await new Promise<void>((resolve) => {
    stopped.logs.write([{ group, frames, ...reset }], resolve);
  });
}

function storedOf({ directory, logs }: StoppedDirectory, group: GroupNumber): StoredCoordinator {
  return { store: directory.keyValue, group, log: logs.view(group) };
}
