import { assert } from "./assert.ts";
import type { Message, StorageAppendResponse } from "./messages.ts";
import type { Ready } from "./ready.ts";
import type { ReplicaState } from "./replica-state.ts";
import { broadcastAppend } from "./replication.ts";
import {
  APPEND_WORKER,
  APPLY_WORKER,
  type Entry,
  type HardState,
  NO_REPLICA,
  type ReplicaId,
  type RoleName,
  type Snapshot,
} from "./types.ts";

/** The storage work of one Ready. */
interface StorageWork {
  readonly entries: readonly Entry[];
  readonly hardState: HardState | undefined;
  readonly snapshot: Snapshot | undefined;
}

const NOTHING: readonly never[] = [];

/**
 * Turns a replica's collected outputs into Readies. A Ready is one batch of work for the
 * application: what to store, to send and to apply.
 *
 * In synchronous mode the application does the work in order and then calls `advance`. It stores
 * before it applies, so a Ready may ask it to apply entries that are still unstable (not durable).
 * In asynchronous mode two local workers store and apply independently, so only durable entries may
 * be applied. That is why the log's methods get `!this.#isAsync` as their `allowUnstable`.
 */
export class ReadyAssembly {
  readonly #state: ReplicaState;
  readonly #isAsync: boolean;
  #lastHardState: HardState;
  #lastLeader: ReplicaId;
  #lastRole: RoleName;
  /** Synchronous mode: messages to this replica itself, which it handles in `advance`. */
  #stepsOnAdvance: Message[] = [];
  /** Synchronous mode: a Ready is out from `take` until the application calls `advance`. */
  #isOut = false;

  constructor(state: ReplicaState) {
    this.#state = state;
    this.#isAsync = state.options.asyncStorageWrites;
    this.#lastHardState = state.hardState();
    this.#lastLeader = state.leader;
    this.#lastRole = state.role.name;
  }

  hasReady(): boolean {
    const state = this.#state;
    const { log, role } = state;
    return (
      state.messages.length > 0 ||
      state.messagesAfterAppend.length > 0 ||
      log.unstable.hasNextEntries ||
      log.hasNextCommitted(!this.#isAsync) ||
      this.#hasNewHardState() ||
      this.#hasNewSoftState() ||
      state.readStates.length > 0 ||
      state.wants.length > 0 ||
      (role.name === "leader" && role.hasUnsentAppends) ||
      log.unstable.nextSnapshot() !== undefined
    );
  }

  take(): Ready {
    assert(!this.#isOut, "ready() was called again before advance()");
    const state = this.#state;
    if (state.role.name === "leader" && state.role.hasUnsentAppends) {
      broadcastAppend(state, state.role);
    }
    this.#checkInvariants();
    const committedEntries = this.#takeCommitted();
    const hardState = this.#hasNewHardState() ? state.hardState() : undefined;
    const work: StorageWork = {
      entries: state.log.unstable.nextEntries(),
      hardState,
      snapshot: state.log.unstable.nextSnapshot(),
    };
    const ready: Ready = {
      softState: this.#hasNewSoftState()
        ? { leader: state.leader, role: state.role.name }
        : undefined,
      hardState,
      readStates: take(state.readStates),
      entries: work.entries,
      snapshot: work.snapshot,
      committedEntries,
      messages: state.messages,
      mustSync: work.entries.length > 0 || this.#hasNewVote(),
      wants: take(state.wants),
    };
    // Both methods add to `state.messages`, which is the same array as `ready.messages`.
    if (this.#isAsync) this.#addStorageMessages(work, committedEntries);
    else this.#deferOwnSteps(work, committedEntries);
    this.#accept(ready);
    return ready;
  }

  /** Finishes the Ready that is out, and returns the messages that waited for its work. */
  takeStepsOnAdvance(): readonly Message[] {
    assert(!this.#isAsync, "advance() has no place with asyncStorageWrites");
    assert(this.#isOut, "advance() without a Ready that is out");
    this.#isOut = false;
    const steps = this.#stepsOnAdvance;
    this.#stepsOnAdvance = [];
    return steps;
  }

  /** Stops the replica before it stores or sends a state that breaks an earlier promise. */
  #checkInvariants(): void {
    const { term, vote, log } = this.#state;
    const last = this.#lastHardState;
    assert(term >= last.term, "the term fell");
    assert(
      term > last.term || last.vote === NO_REPLICA || vote === last.vote,
      "the vote changed within a term",
    );
    assert(log.committed >= last.commit, "the commit index fell");
    assert(log.applied <= log.applying, "entries were applied before they were handed out");
    assert(log.applying <= log.committed, "uncommitted entries were handed out");
    assert(log.committed <= log.lastIndex, "the log lacks committed entries");
  }

  /** Marks the content of `ready` as handed out, so that the next Ready does not repeat it. */
  #accept(ready: Ready): void {
    const state = this.#state;
    if (ready.hardState !== undefined) this.#lastHardState = ready.hardState;
    this.#lastLeader = state.leader;
    this.#lastRole = state.role.name;
    if (ready.readStates.length > 0) state.readStates = [];
    if (ready.wants.length > 0) state.wants = [];
    // The Ready owns these lists now, even the empty ones: the replica must not fill them further.
    state.messages = [];
    state.messagesAfterAppend = [];
    state.log.unstable.acceptInProgress();
    state.log.acceptApplying(ready.committedEntries, !this.#isAsync);
    this.#isOut = !this.#isAsync;
  }

  /**
   * The next entries to apply. If they are not in memory, returns none and adds a request to
   * `wants`, the ranges that the application must read from disk.
   */
  #takeCommitted(): readonly Entry[] {
    const { log } = this.#state;
    const read = log.nextCommitted(!this.#isAsync);
    if (read === "pending") {
      log.applyIsPending = true;
      this.#state.pendingApplyTicks = 0;
      const range = log.nextCommittedRange(!this.#isAsync);
      this.#state.wants.push({ for: "apply", ...range, maxBytes: log.remainingApplyingBytes });
      return NOTHING;
    }
    assert(
      read !== "compacted",
      () => `the storage dropped entries after ${log.applying} unapplied`,
    );
    return read;
  }

  /** Asynchronous mode: the work, and the messages that wait for it, go to the local workers. */
  #addStorageMessages(work: StorageWork, committedEntries: readonly Entry[]): void {
    const state = this.#state;
    const waiting = state.messagesAfterAppend;
    if (hasWork(work) || waiting.length > 0) {
      const responses: Message[] = waiting;
      // For speed, this response comes last. It drops the entries from the unstable log. The
      // leader's own acknowledgement, in `waiting`, would otherwise have to ask the storage for
      // their term.
      const response = this.#appendResponse(work.snapshot);
      if (response !== undefined) responses.push(response);
      state.messages.push({
        type: "storage-append",
        from: state.id,
        to: APPEND_WORKER,
        term: work.hardState?.term ?? 0,
        entries: work.entries,
        hardState: work.hardState,
        snapshot: work.snapshot,
        responses,
      });
    }
    if (committedEntries.length > 0) {
      state.messages.push({
        type: "storage-apply",
        from: state.id,
        to: APPLY_WORKER,
        term: 0,
        entries: committedEntries,
        responses: [this.#applyResponse(committedEntries)],
      });
    }
  }

  /**
   * Synchronous mode: waiting messages leave with this Ready. Those for this replica are stepped in
   * `advance`.
   */
  #deferOwnSteps(work: StorageWork, committedEntries: readonly Entry[]): void {
    const state = this.#state;
    for (const message of state.messagesAfterAppend) {
      if (message.to === state.id) this.#stepsOnAdvance.push(message);
      else state.messages.push(message);
    }
    const response = this.#appendResponse(work.snapshot);
    if (response !== undefined) this.#stepsOnAdvance.push(response);
    if (committedEntries.length > 0) {
      this.#stepsOnAdvance.push(this.#applyResponse(committedEntries));
    }
  }

  /**
   * The message that reports a finished write to this replica. It confirms the whole log, not only
   * the entries of this write.
   *
   * The reason: the replica ignores a confirmation from an earlier term (see `handleEarlierTerm`).
   * Every change of term causes another write, whose response must make up for the ignored ones.
   */
  #appendResponse(snapshot: Snapshot | undefined): StorageAppendResponse | undefined {
    const { id, term, log } = this.#state;
    const hasEntries = log.unstable.hasEntries;
    if (!hasEntries && snapshot === undefined) return undefined;
    return {
      type: "storage-append-response",
      from: APPEND_WORKER,
      to: id,
      term,
      index: hasEntries ? log.lastIndex : 0,
      logTerm: hasEntries ? log.lastTerm : 0,
      snapshot,
    };
  }

  #applyResponse(entries: readonly Entry[]): Message {
    return {
      type: "storage-apply-response",
      from: APPLY_WORKER,
      to: this.#state.id,
      term: 0,
      entries,
    };
  }

  /** Whether the term or the vote changed. Unlike the commit index, these two need a sync. */
  #hasNewVote(): boolean {
    const { term, vote } = this.#state;
    return term !== this.#lastHardState.term || vote !== this.#lastHardState.vote;
  }

  #hasNewHardState(): boolean {
    return this.#hasNewVote() || this.#state.log.committed !== this.#lastHardState.commit;
  }

  #hasNewSoftState(): boolean {
    return this.#state.leader !== this.#lastLeader || this.#state.role.name !== this.#lastRole;
  }
}

function hasWork(work: StorageWork): boolean {
  return work.entries.length > 0 || work.hardState !== undefined || work.snapshot !== undefined;
}

/** Returns the list, or for an empty one a list that all idle replicas share. */
function take<T>(items: T[]): readonly T[] {
  return items.length === 0 ? NOTHING : items;
}
