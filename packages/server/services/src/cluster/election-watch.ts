import type { Timers } from "@stratalog/base";
import type { PartitionImage } from "@stratalog/metadata";
import type { Call } from "../call.ts";
import type { Leaders } from "../ports/cluster.ts";
import { waitForChange } from "./metadata-wait.ts";

/** A first election takes a few fsyncs. One that takes longer than this is stuck. */
const FIRST_ELECTION_MS_MAX = 2_000;

/** Lets a client wait for the next election, so that it need not ask often to see one soon. */
export class ElectionWatch {
  readonly #leaders: Leaders;
  readonly #timers: Timers;
  /** Changes with each election; 0 until a client first waits. */
  #mark = 0;
  readonly #overdue = new WeakSet<PartitionImage>();

  constructor(options: { readonly leaders: Leaders; readonly timers: Timers }) {
    this.#leaders = options.leaders;
    this.#timers = options.timers;
  }

  /** Resolves with the mark once it differs from `known`, or when the call ends. */
  async after(known: number, { timeoutMs, signal }: Omit<Call, "principal">): Promise<number> {
    if (this.#mark === 0) {
      this.#mark = 1;
      this.#leaders.onChange(() => this.#mark++);
    }
    const onChange = (callback: () => void): (() => void) => {
      signal.addEventListener("abort", callback, { once: true });
      return this.#leaders.onChange(callback);
    };
    const isDone = (): boolean => this.#mark !== known || signal.aborted;
    await waitForChange({ onChange }, isDone, { timers: this.#timers, timeoutMs });
    return this.#mark;
  }

  /**
   * Resolves when these partitions have had a leader, or after a short time. A partition that has
   * none by then delays no later call.
   */
  async first(partitions: readonly PartitionImage[]): Promise<void> {
    let awaited = partitions.filter((partition) => !this.#overdue.has(partition));
    const haveLeaders = (): boolean => {
      awaited = awaited.filter(({ group }) => this.#leaders.leaderOf(group) === undefined);
      return awaited.length === 0;
    };
    const limit = { timers: this.#timers, timeoutMs: FIRST_ELECTION_MS_MAX };
    await waitForChange(this.#leaders, haveLeaders, limit);
    for (const partition of awaited) this.#overdue.add(partition);
  }
}
