import { CodedError } from "@stratalog/base";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { BatchQueue } from "../fetch/batch-queue.ts";
import { isMissedTombstones, withWayOn } from "../fetch/core/missed-tombstones.ts";
import type { Feed } from "../fetch/feed.ts";
import type { Scope } from "../runtime/scope.ts";
import type { ConsumerSettings } from "./consumer-options.ts";
import type { PartitionTable } from "./partition-table.ts";
import { resetOffset } from "./start-offsets.ts";

/** What a reset needs of its consumer. */
interface ResetDependencies {
  readonly cluster: Cluster;
  readonly scope: Scope;
  readonly settings: ConsumerSettings;
  readonly table: PartitionTable;
  readonly queue: Pick<BatchQueue<unknown, unknown>, "fetcher" | "failAt">;
  readonly moveTo: (partition: TopicPartition, offset: number) => void;
  /** Whether a transform with states reads, which cannot read its input again. */
  readonly hasStates: boolean;
}

/** Time in which a group revokes a deleted topic and assigns the recreated one. */
const REASSIGNMENT_MS = 2_000;

/** Moves a partition whose offset is out of range, unless that would skip records unasked. */
export async function resetFeed(
  feed: Feed,
  error: CodedError,
  deps: ResetDependencies,
): Promise<void> {
  if (isMissedTombstones(error)) return passTombstones(feed, error, deps);
  const { cluster, scope, settings, table, queue } = deps;
  const { topic, partition, position: missingOffset } = feed;
  const isRecreated = error.details["isNewTopic"] === true;
  const { logStartOffset } = error.details;
  const isDeleted =
    !isRecreated && typeof logStartOffset === "number" && missingOffset < logStartOffset;
  const losesNothing = isRecreated
    ? settings.reset !== "none"
    : isDeleted && table.hasNoPosition(feed);
  const asked = settings.reset ?? "none";
  if (asked === "none" && !losesNothing) {
    queue.failAt(
      feed,
      isRecreated ? error : outOfRangeError(feed, error, { ...settings, isDeleted }),
    );
    return;
  }
  // "latest" would also skip the records that still exist.
  const reset = isDeleted || isRecreated ? "earliest" : asked;
  const isWanted = (): boolean => table.positionOf(feed) !== undefined && feed.state === "stopped";
  try {
    const isMember = settings.assign === undefined;
    // The group may take the partition away meanwhile, and then there is nothing to reset.
    if (isMember && isRecreated) await scope.sleep(REASSIGNMENT_MS);
    if (!isWanted()) return;
    const place = reset === "earliest" ? "its first record" : "its end";
    const message = `${error.message}; reading continues at ${place}`;
    cluster.environment.logger.warn({ topic, partition, reset }, message);
    const offset = await resetOffset(cluster, feed, {
      isUncommitted: settings.isUncommitted,
      from: reset,
      signal: scope.signal,
      isWanted,
    });
    if (offset === undefined) return;
    // The fetcher is ahead of the application. `moveTo` would drop the records between the two,
    // which the broker may have deleted by now. `skip` keeps them, and moves only the fetcher.
    const processedOffset = table.positionOf(feed)?.passed ?? missingOffset;
    const hasUnprocessedRecords = processedOffset < missingOffset;
    const continuesLater = offset >= missingOffset && !isRecreated;
    if (hasUnprocessedRecords && continuesLater) queue.fetcher.skip(feed, offset);
    else deps.moveTo(feed, offset);
  } catch (failure) {
    if (scope.isClosed) return;
    queue.failAt(feed, CodedError.from(failure));
  }
}

/** Goes on without the removed tombstones if the application has asked for that, and else fails. */
function passTombstones(feed: Feed, error: CodedError, deps: ResetDependencies): void {
  const { cluster, settings, queue } = deps;
  const { topic, partition, position } = feed;
  const { reset = "none" } = settings;
  if (reset === "none") return queue.failAt(feed, withWayOn(error, wayPastTombstones(feed, deps)));
  const message = `${error.message}; reading continues without them`;
  cluster.environment.logger.warn({ topic, partition, reset }, message);
  feed.compactedTo = undefined;
  queue.fetcher.skip(feed, position);
}

function wayPastTombstones(
  { topic, partition }: Feed,
  { settings: { group, assign }, hasStates }: ResetDependencies,
): string {
  const always = 'set autoOffsetReset: "earliest"';
  if (hasStates) {
    const rebuild = "start the transform with a new group and a new topic for its states";
    return `${rebuild}. To go on with the states of the deleted keys, ${always}`;
  }
  const without = "To go on without those deletions";
  if (assign !== undefined)
    return `empty the copy, and assign at "earliest". ${without}, ${always}`;
  const command = `strata group reset-offsets ${group} --topic ${topic}`;
  return (
    `stop the group, empty the copy, and run \`${command} --to start --execute\`. ${without}, ` +
    `run \`${command} --partition ${partition} --shift 0 --execute\`, or ${always}`
  );
}

function outOfRangeError(
  { topic, partition, position }: Feed,
  cause: CodedError,
  reader: ConsumerSettings & { readonly isDeleted: boolean },
): CodedError {
  const { group, assign, isDeleted } = reader;
  const [flag, reset] = isDeleted ? ["start", "earliest"] : ["end", "latest"];
  const once =
    assign === undefined
      ? "stop the group and run `strata group reset-offsets " +
        `${group} --topic ${topic} --partition ${partition} --to ${flag} --execute\``
      : `assign the partition at "${reset}"`;
  const problem = isDeleted
    ? `now begins at offset ${String(cause.details["logStartOffset"])}, so its records from offset ` +
      `${position} were deleted before they were read. To go on without them`
    : `ends at offset ${String(cause.details["endOffset"])}, before the position ${position}, so it is ` +
      "unclear which records were read. To go on at its end";
  const cure = `${once}. To always do that in a program, set autoOffsetReset: "${reset}"`;
  const message = `${topic}/${partition} ${problem}, ${cure}`;
  return new CodedError("OFFSET_OUT_OF_RANGE", message, { details: cause.details, cause });
}
