import type { Scope } from "../scope.ts";
import type { ConsumerSettings } from "./consumer-options.ts";
import type { CurrentDelivery } from "./current-delivery.ts";
import type { PartitionOwner } from "./partition-owner.ts";
import type { PartitionTable } from "./partition-table.ts";

/** The parts of a consumer whose signal has aborted. */
interface AbortedConsumer {
  readonly scope: Scope;
  readonly settings: ConsumerSettings;
  readonly table: PartitionTable;
  readonly delivery: CurrentDelivery;
  readonly owner: PartitionOwner;
}

const CHECK_MS = 100;
/** How long a record that is not done may still be finished, when no group waits for that. */
const UNFINISHED_MS = 3_000;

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
}

function graceMs({ settings, table, delivery, owner }: AbortedConsumer): number {
  const hasRecord = delivery.position !== undefined;
  // A program that has left its loop can still finish the record, and then pass or commit it.
  const isProcessing = hasRecord && !(delivery.isSuspended && settings.commit === "before");
  const owesCommit =
    settings.commit === "manual" &&
    owner.transform === undefined &&
    table
      .positions()
      .some(({ recordsEnd, start, committed }) => recordsEnd > Math.max(start, committed));
  const needsGroup = isProcessing || owesCommit || owner.committer?.isBusy === true;
  if (settings.group !== undefined && needsGroup) return settings.maxPollIntervalMs;
  return hasRecord ? UNFINISHED_MS : 0;
}
