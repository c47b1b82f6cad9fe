import { type Clock, CodedError, type Logger } from "@stratalog/base";
import { encodePartitionCommand } from "../core/partition-command.ts";
import { RetentionWatch } from "../core/retention-watch.ts";
import type { PartitionConfig } from "../partition-config.ts";
import type { RecordDeletion } from "../ports/partition-service.ts";
import type { Deadlines } from "./deadlines.ts";
import { checkLeader, notLeader, offsetOutOfRange, replicaClosed } from "./partition-errors.ts";
import type { ReplicaProgress } from "./replica-progress.ts";

/** A call that waits until the log begins at its offset. */
interface Waiter {
  readonly offset: number;
  onMoved(): void;
  onLost(): void;
}

/**
 * Moves the log start (the first readable offset) of all replicas, through their Raft log: when
 * records have expired, and when a user deletes records.
 */
export class LogStart {
  readonly #state: ReplicaProgress;
  readonly #clock: Clock;
  readonly #deadlines: Deadlines;
  readonly #logger: Logger;
  readonly #waiters = new Set<Waiter>();
  /** The highest log start that retention has proposed during this leadership. */
  #expiredOffset = 0;
  #retention = new RetentionWatch();

  constructor(options: {
    readonly state: ReplicaProgress;
    readonly clock: Clock;
    readonly deadlines: Deadlines;
    readonly logger: Logger;
  }) {
    this.#state = options.state;
    this.#clock = options.clock;
    this.#deadlines = options.deadlines;
    this.#logger = options.logger;
  }

  /**
   * Deletes the records below an offset. Resolves with the log start once a majority has stored the
   * command and this replica has applied it. An offset at or below the log start changes nothing.
   */
  async delete({ before, timeoutMs }: RecordDeletion): Promise<number> {
    const state = this.#state;
    checkLeader(state, undefined);
    if (!state.replication.isLeaderReady) {
      const message = `the new leader of ${state.name} cannot confirm its bounds yet; retry`;
      throw new CodedError("OFFSET_NOT_AVAILABLE", message);
    }
    const { log, highWatermark } = state;
    const offset = before === "end" ? highWatermark : before;
    if (offset < 0 || offset > highWatermark) throw offsetOutOfRange(state, offset);
    if (offset > log.logStartOffset) {
      this.#proposeOrThrow(offset);
      await this.#waitUntilMoved(offset, timeoutMs);
    }
    return log.logStartOffset;
  }

  /** Proposes to delete the records below an offset. Returns whether it was proposed. */
  propose(offset: number): boolean {
    const payload = encodePartitionCommand({ type: "log-start", offset });
    return this.#state.replication.propose({ kind: "command", payload, span: 0 }).ok;
  }

  /** Proposes to delete expired records. Called on the leader every second. */
  expire(config: PartitionConfig): void {
    const { log, highWatermark, name } = this.#state;
    const now = {
      wallMs: this.#clock.wallMs(),
      monotonicMs: this.#clock.monotonicMs(),
      highWatermark,
    };
    const { start, clockMovedMs } = this.#retention.check(log.segments(), config, now);
    if (clockMovedMs !== undefined) {
      const message = "the clock has jumped: expired records are checked again later";
      this.#logger.warn({ partition: name, clockMovedMs }, message);
    }
    if (start === undefined || start <= Math.max(this.#expiredOffset, log.logStartOffset)) return;
    // Once per offset: a lost proposal is repeated by the next leader or for the next segment.
    if (this.propose(start)) this.#expiredOffset = start;
  }

  /** The log start of this replica has moved. */
  onMoved(): void {
    for (const waiter of this.#waiters) {
      if (waiter.offset <= this.#state.log.logStartOffset) waiter.onMoved();
    }
  }

  /** Leadership begins or ends, or the replica is closing. */
  onRole(): void {
    this.#expiredOffset = 0;
    this.#retention = new RetentionWatch();
    for (const waiter of this.#waiters) waiter.onLost();
  }

  #proposeOrThrow(offset: number): void {
    if (this.propose(offset)) return;
    const { name } = this.#state;
    throw new CodedError("THROTTLED", `${name} takes no command at the moment; retry soon`);
  }

  #waitUntilMoved(offset: number, timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (answer: () => void): void => {
        this.#waiters.delete(waiter);
        this.#deadlines.remove(deadline);
        answer();
      };
      const waiter: Waiter = {
        offset,
        onMoved: () => settle(resolve),
        // The deletion may still commit. It is idempotent, so the client can retry it.
        onLost: () => {
          const state = this.#state;
          settle(() => reject(state.isClosed ? replicaClosed(state) : notLeader(state)));
        },
      };
      const deadline = this.#deadlines.add(timeoutMs, () => {
        const message = `${this.#state.name} did not store the deletion within ${timeoutMs} ms`;
        settle(() => reject(new CodedError("REQUEST_TIMED_OUT", `${message}; it may still do so`)));
      });
      this.#waiters.add(waiter);
    });
  }
}
