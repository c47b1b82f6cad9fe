import { CodedError } from "@stratalog/base";
import type { PartContext, PartOwner } from "@stratalog/partition";
import { encodeScheduleCommand, type ScheduleChange } from "../../core/schedules/schedule-codec.ts";
import type { ScheduleMark } from "../../core/schedules/schedule-mark.ts";
import { checksumOf } from "../../core/schedules/scheduled-batch.ts";

const APPEND_TIMEOUT_MS = 10_000;

/**
 * Writes the changes of one leader's schedules to the log, and knows which are not applied yet. A
 * change that Raft has accepted is applied unless the leadership ends.
 */
export class MarkWriter {
  readonly #state: PartContext["state"];
  readonly #produce: PartOwner["produce"];
  /** By the key of a mark, or the revision of a fence. */
  readonly #pending = new Map<string | number, PromiseWithResolvers<void>>();

  constructor({ state }: PartContext, produce: PartOwner["produce"]) {
    this.#state = state;
    this.#produce = produce;
  }

  isPending(key: string): boolean {
    return this.#pending.has(key);
  }

  /** Resolves when the changes so far are applied or refused, or the leadership has ended. */
  async settled(): Promise<void> {
    await Promise.all(Array.from(this.#pending.values(), ({ promise }) => promise));
  }

  /** Returns false if Raft refused the change. */
  write(change: Exclude<ScheduleChange, { type: "announce" }>): boolean {
    if (!this.#propose(change)) return false;
    this.#pending.set(
      change.type === "fence" ? change.revision : change.mark.key,
      Promise.withResolvers<void>(),
    );
    return true;
  }

  /**
   * Appends a job together with its mark, and rejects only if the job is certainly not stored.
   * `markAt` is called right before the proposal, and may throw to prevent it.
   */
  async append(
    key: string,
    batch: Uint8Array,
    markAt: (offset: number) => ScheduleMark,
  ): Promise<void> {
    const { replication, name } = this.#state;
    const beforeProposal = (): void => {
      const mark = markAt(replication.nextOffset);
      if (this.#propose({ type: "announce", mark, checksum: checksumOf(batch) })) return;
      throw new CodedError("LEADER_NOT_AVAILABLE", `${name} is busy, or is being handed over`);
    };
    this.#pending.set(key, Promise.withResolvers<void>());
    try {
      // Without an acknowledgement to wait for, the call cannot fail after the proposal.
      await this.#produce({ batch, acks: "none", timeoutMs: APPEND_TIMEOUT_MS, beforeProposal });
    } catch (error) {
      this.settle(key);
      throw error;
    }
  }

  /** Ends the wait for a mark or a fence. */
  settle(id: string | number): void {
    this.#pending.get(id)?.resolve();
    this.#pending.delete(id);
  }

  close(): void {
    for (const id of this.#pending.keys()) this.settle(id);
  }

  #propose(change: ScheduleChange): boolean {
    const payload = encodeScheduleCommand(change);
    return this.#state.replication.propose({ kind: "command", payload, span: 0 }).ok;
  }
}
