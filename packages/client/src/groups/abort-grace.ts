import type { Scope } from "../runtime/scope.ts";
import type { ConsumerSettings } from "./consumer-options.ts";
import type { CurrentDelivery } from "./current-delivery.ts";
import type { PartitionOwner } from "./partition-owner.ts";
import type { PartitionTable } from "./partition-table.ts";

/** When the program last asked for the promise `closed` of its consumer. */
export type ClosedAsked = "never" | "before-abort" | "after-abort";

/** What the grace period needs of a consumer whose signal has aborted. */
interface AbortedConsumer {
  readonly scope: Scope;
  readonly settings: ConsumerSettings;
  readonly table: PartitionTable;
  readonly delivery: CurrentDelivery;
  readonly owner: PartitionOwner;
  readonly closedAsked: () => ClosedAsked;
}

const CHECK_MS = 100;
/** How long a record that is not done may still be finished, when no group waits for that. */
const UNFINISHED_MS = 3_000;
/** How long a member whose records are done waits for a last commit, which needs its partitions. */
const LAST_COMMIT_MS = 3_000;
/** A program that stores metadata probably does so again, after it has flushed its own output. */
const LAST_METADATA_MS = 30_000;

/**
 * Waits until a consumer whose signal has aborted may close. Programs finish their record and
 * commit after the abort, for which they need their partitions. Rejects when the scope closes.
 */
export async function abortGrace(consumer: AbortedConsumer): Promise<void> {
  let waitedMs = 0;
  do {
    await consumer.scope.sleep(CHECK_MS);
    waitedMs += CHECK_MS;
  } while (waitedMs < graceMs(consumer));
  const { scope, settings, owner, closedAsked } = consumer;
  // A program that begins to wait for the close after the abort has nothing more to commit.
  const isAwaited = (): boolean => closedAsked() === "after-abort";
  const { committer } = owner;
  if (committer?.session === undefined || owner.transform !== undefined || isAwaited()) return;
  // The process may end during the wait.
  owner.commitInBackground();
  // A program that was already waiting may still commit, but its exit probably depends on the close.
  const waitsLong = committer.hasSentMetadata && closedAsked() === "never";
  const endMs = waitedMs + (waitsLong ? LAST_METADATA_MS : LAST_COMMIT_MS);
  for (; waitedMs < settings.maxPollIntervalMs; waitedMs += CHECK_MS) {
    if ((waitedMs >= endMs || isAwaited()) && !committer.isBusy) return;
    await scope.sleep(CHECK_MS);
  }
}

function graceMs({ settings, table, delivery, owner }: AbortedConsumer): number {
  const hasRecord = delivery.position !== undefined;
  // A program that has left its loop can still finish the record, and then pass or commit it.
  const isProcessing = hasRecord && !(delivery.isSuspended && settings.commit === "before");
  const owesCommit =
    settings.commit === "manual" &&
    owner.transform === undefined &&
    table.positions().some((each) => each.hasUncommittedRecords);
  const needsGroup = isProcessing || owesCommit || owner.committer?.isBusy === true;
  if (settings.group !== undefined && needsGroup) return settings.maxPollIntervalMs;
  return hasRecord ? UNFINISHED_MS : 0;
}
