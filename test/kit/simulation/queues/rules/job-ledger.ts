import { present } from "@stratalog/base";
import { decodePartitionCommand } from "@stratalog/partition/testing";
import {
  isQueueCommand,
  isScheduleCommand,
  type QueueChange,
  readChanges,
} from "@stratalog/queues/testing";
import type { Frame } from "@stratalog/raft-host";
import { must } from "@stratalog/simulator";
import { type ChangeContext, ChangeRules } from "./change-rules.ts";
import type { QueueCoverage } from "../coverage.ts";
import type { LeaderClocks } from "./leader-clocks.ts";
import { type LedgerLock, LedgerQueue } from "./ledger-queue.ts";
import type { LockLedger } from "./lock-ledger.ts";
import type { OptionRules } from "./option-rules.ts";
import type { OutcomeLedger } from "./outcome-ledger.ts";
import type { RequestBook } from "./request-book.ts";
import { jobIdsOf, type SimJob } from "../sim-job.ts";
import type { TopicHistory } from "./topic-history.ts";

export interface JobLedgerOptions
  extends Pick<
    ChangeContext,
    | "requests"
    | "clocks"
    | "locks"
    | "coverage"
    | "optionRules"
    | "outcomes"
    | "hasRoom"
    | "lookAheadMax"
  > {
  readonly topic: TopicHistory;
  readonly hasRetention: boolean;
  readonly removesDone: boolean;
}

/** The queues after one of their commands. */
export interface LedgerState {
  readonly index: number;
  /** Each queue's number and digest. */
  readonly digests: string;
}

/**
 * Every job of every queue by the committed log. It shares only the decoding of commands with the
 * code under test, and checks each change when the first replica is about to apply it.
 */
export class JobLedger implements ChangeContext {
  readonly requests: RequestBook;
  readonly clocks: LeaderClocks;
  readonly locks: LockLedger;
  readonly coverage: QueueCoverage;
  readonly optionRules: OptionRules;
  readonly outcomes: OutcomeLedger;
  readonly hasRoom: boolean;
  readonly lookAheadMax: number;
  /** By offset. */
  readonly stored: SimJob[] = [];
  logStartOffset = 0;
  lastIndex = 0;
  lastTerm = 0;
  readonly #options: JobLedgerOptions;
  readonly #made: SimJob[] = [];
  readonly #open = new Map<number, ChangeRules>();
  /** By queue, also after a reset and a deletion. */
  readonly #pasts = new Map<number, { locks: LedgerLock[]; finished: Set<number> }>();
  readonly #states: LedgerState[] = [];
  #lastToken = 0;

  constructor(options: JobLedgerOptions) {
    this.#options = options;
    this.requests = options.requests;
    this.clocks = options.clocks;
    this.locks = options.locks;
    this.coverage = options.coverage;
    this.optionRules = options.optionRules;
    this.outcomes = options.outcomes;
    this.hasRoom = options.hasRoom;
    this.lookAheadMax = options.lookAheadMax;
  }

  get queues(): readonly LedgerQueue[] {
    return [...this.#open.values()].map(({ queue }) => queue);
  }

  make(job: Omit<SimJob, "id">): SimJob {
    const made = { ...job, id: this.#made.length };
    this.#made.push(made);
    return made;
  }

  queueOf(number: number): LedgerQueue | undefined {
    return this.#open.get(number)?.queue;
  }

  /** Every lock that the queue has had, oldest first. */
  locksOf(queue: number): readonly LedgerLock[] {
    return this.#pasts.get(queue)?.locks ?? [];
  }

  lockOf(token: number): LedgerLock | undefined {
    return [...this.#pasts.values()].flatMap(({ locks }) => locks).find((l) => l.token === token);
  }

  tokensHeldBy(queue: number, worker: string): readonly number[] {
    const locks =
      this.queueOf(queue)
        ?.inState("locked")
        .map(({ lock }) => lock) ?? [];
    return locks.flatMap((lock) => (lock?.worker === worker ? lock.token : []));
  }

  /** Whether a job has ever left the queue, or lay before its beginning. */
  hasFinished(queue: number, offset: number): boolean {
    return this.#pasts.get(queue)?.finished.has(offset) ?? false;
  }

  /** Undefined before the first command of the queues. */
  stateAt(index: number): LedgerState | undefined {
    must(index <= this.lastIndex, `a state is not ahead of what is committed: index ${index}`);
    return this.#states.findLast((state) => state.index <= index);
  }

  commit(frame: Frame): void {
    if (frame.index <= this.lastIndex) return;
    must(frame.index === this.lastIndex + 1, `entries commit without a gap: ${frame.index}`);
    this.lastIndex = frame.index;
    this.lastTerm = frame.term;
    if (frame.kind === "data") this.#store(frame.payload, frame.baseOffset);
    if (frame.kind !== "command" || isScheduleCommand(frame.payload)) return;
    if (!isQueueCommand(frame.payload)) return this.#moveLogStart(frame.payload);
    const changes = readChanges(frame.payload);
    must(changes.length > 0, `no command without a change: index ${frame.index}`);
    for (const change of changes) this.#apply(change, frame.term);
    const digests = this.queues.map(({ definition, digest }) => `${definition.number}:${digest}`);
    this.#states.push({ index: frame.index, digests: digests.join() });
  }

  onLocked(queue: number, lock: LedgerLock): void {
    must(lock.token > this.#lastToken, `tokens grow: ${lock.token} after ${this.#lastToken}`);
    this.#lastToken = lock.token;
    this.#pasts.get(queue)?.locks.push(lock);
  }

  onFinished(queue: number, offset: number): void {
    this.#pasts.get(queue)?.finished.add(offset);
  }

  #store(batch: Uint8Array, baseOffset: number): void {
    for (const [at, [, id]] of jobIdsOf(batch).entries()) {
      const made = present(this.#made[id], `job ${id}`);
      this.stored.push(made);
      this.optionRules.onStored(made);
      for (const queue of this.queues) queue.add(baseOffset + at, made);
      this.coverage.add("job");
      if (made.dueMs !== undefined) this.coverage.add("job delayed");
      if (made.hasBadHeader) this.coverage.add("job with a bad header");
    }
  }

  #apply(change: QueueChange, term: number): void {
    const { queue } = change;
    if (change.type === "open") return this.#openQueue(queue, change.offset);
    if (change.type === "outcomes") return this.outcomes.onSwitchedOn();
    if (change.type === "clock") {
      for (const each of this.#open.values()) each.shiftBackoffs(change.shiftMs);
      return;
    }
    const rules = this.#open.get(queue);
    must(rules !== undefined, `only open queues change: ${change.type} of ${queue}`);
    if (change.type === "throttle") return;
    if (change.type !== "drop") return rules.apply(change, term);
    must(this.#options.topic.isDeleted(queue), `only a deleted queue is dropped: ${queue}`);
    this.#open.delete(queue);
    this.outcomes.onVoided(queue);
    this.coverage.add("queue deleted");
  }

  #openQueue(number: number, offset: number): void {
    const definition = this.#options.topic.definitionOf(number);
    const past = this.#pasts.get(number) ?? { locks: [], finished: new Set() };
    if (this.#pasts.has(number)) {
      const isReset = this.#open.has(number) && this.requests.isResetOrdered(number, offset);
      must(isReset, `a queue is opened once, and stays deleted: ${number}`);
      for (const { token } of past.locks) this.locks.onRevoked(token);
    } else {
      const highest = definition.from === "earliest" ? this.logStartOffset : this.stored.length;
      must(offset <= highest, `a queue begins where it was asked to: ${number} at ${offset}`);
    }
    this.coverage.add(this.#pasts.has(number) ? "queue reset" : "queue opened");
    this.outcomes.onVoided(number);
    for (let at = 0; at < offset; at++) {
      this.outcomes.onEnded(definition, { offset: at, outcome: "unknown" });
    }
    const queue = new LedgerQueue(definition);
    for (const [at, made] of this.stored.entries()) {
      if (at < offset) past.finished.add(at);
      else queue.add(at, made);
    }
    this.#pasts.set(number, past);
    this.#open.set(number, new ChangeRules(queue, this));
  }

  #moveLogStart(payload: Uint8Array): void {
    const command = decodePartitionCommand(payload);
    must(command.ok, "every command can be read");
    const { offset } = command.value;
    const { topic, hasRetention, removesDone } = this.#options;
    const isDeletion = offset <= this.requests.deletedBelow;
    const goneCount = Math.max(0, offset - this.logStartOffset);
    this.logStartOffset += goneCount;
    this.coverage.add(isDeletion ? "records deleted" : "records removed", goneCount);
    if (isDeletion || goneCount === 0) return;
    const holders = this.queues.filter(({ definition }) => definition.holdsRecords);
    for (const { definition, firstOffset } of holders) {
      const { number } = definition;
      must(
        offset <= firstOffset || topic.isDeleted(number),
        `a queue holds its records: ${number} needs ${firstOffset}, the log begins at ${offset}`,
      );
    }
    must(
      hasRetention || (removesDone && holders.length > 0),
      `records stay unless a queue has done them or retention applies: below ${offset}`,
    );
  }
}
