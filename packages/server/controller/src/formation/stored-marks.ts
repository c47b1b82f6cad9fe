import { type BrokerId, brokerId } from "@stratalog/base";
import type { PeerHello } from "@stratalog/raft-host";
import { type Confirmation, showsLess, supersedes } from "./confirmation.ts";

/**
 * The marks that brokers have read from their disks. Unlike those of a running `Witness`, they come
 * back when a whole cluster is restored from copies. So a stored mark counts only until its broker
 * is registered again with another history.
 */
export class StoredMarks {
  readonly #marks: Map<number, Confirmation>;
  readonly #registered: (broker: BrokerId) => string | undefined;
  #isDiscarded = false;

  /** `registered` returns the start that the metadata has of a broker. */
  constructor(
    marks: readonly Confirmation[],
    registered: (broker: BrokerId) => string | undefined,
  ) {
    this.#marks = new Map(marks.map((mark) => [mark.brokerId, mark]));
    this.#registered = registered;
  }

  /** The marks that count. */
  get valid(): readonly Confirmation[] {
    return [...this.#marks.values()].filter((mark) => this.#counts(mark));
  }

  /**
   * Forgets the marks, and takes no others, once the cluster is known to be restored. Its metadata
   * may go back to a start from which they stem, and they would then keep a current broker out.
   */
  discard(): void {
    this.#isDiscarded = true;
    this.#marks.clear();
  }

  /** Takes a stored mark that a peer passes on, and returns whether it was kept. */
  hear(next: Confirmation): boolean {
    if (this.#isDiscarded) return false;
    const held = this.#marks.get(next.brokerId);
    const isKnown = held?.incarnation === next.incarnation && held.syncedBatch >= next.syncedBatch;
    if (isKnown || !this.#counts(next) || !this.#yields(held, next)) return false;
    this.#marks.set(next.brokerId, next);
    return true;
  }

  /** Whether a peer has started with less than it had confirmed. */
  exposes(hello: Confirmation | PeerHello): boolean {
    const mark = this.#marks.get(hello.brokerId);
    const starts = "registeredStarts" in hello ? hello.registeredStarts : undefined;
    // The hello shows a registration that this broker's metadata may lack.
    const isRegistered = starts?.some(({ incarnation }) => incarnation === hello.incarnation);
    if (mark === undefined || isRegistered === true) return false;
    return this.#counts(mark) && showsLess(hello, mark);
  }

  /** The best mark of each broker, among these and the `running` ones. */
  mergedWith(running: readonly Confirmation[]): readonly Confirmation[] {
    const merged = new Map(this.#marks);
    for (const mark of running) {
      if (this.#yields(merged.get(mark.brokerId), mark)) merged.set(mark.brokerId, mark);
    }
    return [...merged.values()];
  }

  #yields(held: Confirmation | undefined, next: Confirmation): boolean {
    if (held?.directoryId !== next.directoryId) return true;
    return !this.#counts(held) || supersedes(next, held);
  }

  /** Whether a mark is of the registered run, or of a later one that stems from it. */
  #counts(mark: Confirmation): boolean {
    const registered = this.#registered(brokerId(mark.brokerId));
    return [mark, ...mark.earlierRuns].some(({ incarnation }) => incarnation === registered);
  }
}
