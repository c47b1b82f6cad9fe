import { type Clock, type GroupNumber, type Logger, replicaIdentity } from "@stratalog/base";

/** Pause before a snapshot that was too large is made again: making one blocks the event loop. */
const PAUSE_MS = 60_000;

/** Remembers the groups whose snapshots are too large to send, and logs each once per pause. */
export class OversizedSnapshots {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #maxBytes: number;
  /** When a group's snapshot was last found too large. */
  readonly #foundMs = new Map<GroupNumber, number>();

  constructor(options: { readonly clock: Clock; readonly logger: Logger }, maxBytes: number) {
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#maxBytes = maxBytes;
  }

  /** Whether a snapshot for a replica may be sent. Notes one that may not. */
  admit(group: GroupNumber, to: number, bytes: number): boolean {
    if (bytes <= this.#maxBytes) return true;
    if (this.isRecent(group)) return false;
    this.#foundMs.set(group, this.#clock.monotonicMs());
    this.#logger.error(
      { group, follower: replicaIdentity(to).brokerId, bytes, maxBytes: this.#maxBytes },
      "a state is too large to send, and a follower stays behind: delete unused topics or groups",
    );
    return false;
  }

  isRecent(group: GroupNumber): boolean {
    const sinceMs = this.#foundMs.get(group) ?? Number.NEGATIVE_INFINITY;
    return this.#clock.monotonicMs() - sinceMs < PAUSE_MS;
  }

  drop(group: GroupNumber): void {
    this.#foundMs.delete(group);
  }
}
