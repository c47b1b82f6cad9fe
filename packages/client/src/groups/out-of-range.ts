import { CodedError } from "@stratalog/base";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { BatchQueue } from "../fetch/batch-queue.ts";
import type { Feed } from "../fetch/feed.ts";
import type { Scope } from "../runtime/scope.ts";
import type { ConsumerSettings } from "./consumer-options.ts";
import type { PartitionTable } from "./partition-table.ts";
import { isOfNewTopic, resetAfter, resetOffset } from "./start-offsets.ts";

/** What a reset needs of its consumer. */
interface ResetDependencies {
  readonly cluster: Cluster;
  readonly scope: Scope;
  readonly settings: ConsumerSettings;
  readonly table: PartitionTable;
  readonly queue: Pick<BatchQueue<unknown, unknown>, "fetcher" | "failAt">;
  readonly moveTo: (partition: TopicPartition, offset: number) => void;
}

/** Time in which a group revokes a deleted topic and assigns the recreated one. */
const REASSIGNMENT_MS = 2_000;

/** Moves a partition whose offset is out of range to where the `reset` setting says. */
export async function resetFeed(
  feed: Feed,
  error: CodedError,
  deps: ResetDependencies,
): Promise<void> {
  const { cluster, scope, settings, table, queue } = deps;
  const { topic, partition, position: gone } = feed;
  const reset = resetAfter(error, gone, settings.reset);
  const isRecreated = isOfNewTopic(error);
  const isWanted = (): boolean => table.positionOf(feed) !== undefined && feed.state === "stopped";
  try {
    const isMember = settings.assign === undefined;
    if (isMember && isRecreated) await scope.sleep(REASSIGNMENT_MS);
    if (!isWanted()) return;
    const place = reset === "earliest" ? "its first record" : "its end";
    const message = `${error.message}${reset === "none" ? "" : `; reading continues at ${place}`}`;
    cluster.environment.logger.warn({ topic, partition, reset }, message);
    const offset = await resetOffset(cluster, feed, {
      isUncommitted: settings.isUncommitted,
      from: reset,
      signal: scope.signal,
      isWanted,
    });
    if (offset === undefined) return;
    // `skip` keeps fetched records that are not done yet: the broker may have deleted them.
    const isBehind = (table.positionOf(feed)?.passed ?? gone) < gone;
    if (isBehind && offset >= gone && !isRecreated) queue.fetcher.skip(feed, offset);
    else deps.moveTo(feed, offset);
  } catch (failure) {
    if (scope.isClosed) return;
    queue.failAt(feed, reset === "none" ? error : CodedError.from(failure));
  }
}
