import { isContradiction, type LogStore } from "@stratalog/log-store";
import type { LogView } from "@stratalog/raft-host";
import { tellingIndex } from "./log-sample.ts";

/** A group without a leader is never audited, and must not delay the other groups for long. */
const WAIT_SWEEPS_MAX = 60;

/**
 * The entries that partitions had above their stored commit index when the broker started. That
 * index lags, so they may have been acknowledged. A leader that lacks them normally proves that
 * they were not, but it proves nothing once another log has shown that disks were rolled back.
 */
export class RecoveredTails {
  readonly #ends = new WeakMap<LogView, { index: number; term: ReturnType<LogView["term"]> }>();
  #hasSeenRollback = false;
  #areAuditsPending = true;
  /** Counted from the first truncation that had to wait. */
  #waitedSweeps: number | undefined;

  /** No log may have received a message yet. */
  constructor(logs: Pick<LogStore, "groups" | "group">) {
    for (const { group, descriptor, reason } of logs.groups()) {
      if (isContradiction(reason)) this.noteRollback();
      const log = logs.group(group);
      if (log === undefined || descriptor.kind !== "partition" || log.nextOffset === 0) continue;
      const index = tellingIndex(log, log.lastIndex);
      if (index > log.hardState.commit) this.#ends.set(log, { index, term: log.term(index) });
    }
  }

  noteRollback(): void {
    this.#hasSeenRollback = true;
  }

  noteSweep({ areAuditsPending }: { readonly areAuditsPending: boolean }): void {
    this.#areAuditsPending = areAuditsPending;
    if (this.#waitedSweeps !== undefined) this.#waitedSweeps++;
  }

  /** Decides on the entries from an index on, which a leader wants to replace. */
  judge(log: LogView, fromIndex: number): "discard" | "keep" | "wait" {
    const end = this.#ends.get(log);
    const isAffected = end && fromIndex <= end.index && log.term(end.index) === end.term;
    if (!isAffected) return "discard";
    if (this.#hasSeenRollback) return "keep";
    if (!this.#areAuditsPending) return "discard";
    this.#waitedSweeps ??= 0;
    return this.#waitedSweeps < WAIT_SWEEPS_MAX ? "wait" : "discard";
  }
}
