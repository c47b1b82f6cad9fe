import { BoundedQueue, CodedError, type Decision, refusalError } from "@stratalog/base";
import type { Replication } from "@stratalog/raft-host";
import { encodeEntry } from "../core/command-entry.ts";
import { type ParkedAnswer, ParkedAnswers, type RejectReason } from "../core/parked-answers.ts";
import { DEFAULT_LIMITS, type StateMachineLimits, type StateMachineOptions } from "./options.ts";

/** A new leader takes commands only once its first entry is applied. It polls at this interval. */
const READY_RETRY_MS = 5;

/** One command and the promise of its answer. */
interface Submission<Command, Response> {
  readonly command: Command;
  readonly answer: PromiseWithResolvers<Response>;
}

/**
 * The leader's side of a state machine: a command's handler decides on records (changes of the
 * state), and the records of several commands form one Raft entry. The answers are parked (held
 * back) until that entry is applied.
 */
export class Proposer<State, Command, StateRecord, Response> {
  readonly #options: StateMachineOptions<State, Command, StateRecord, Response>;
  readonly #limits: StateMachineLimits;
  readonly #queue: BoundedQueue<Submission<Command, Response>>;
  readonly #parked = new ParkedAnswers();
  readonly #appliedState: () => State;
  /** The state after all proposed entries; undefined when every one is applied. */
  #speculative: { readonly state: State } | undefined;
  #group: Replication | undefined;
  #isScheduled = false;
  #isClosed = false;

  constructor(
    options: StateMachineOptions<State, Command, StateRecord, Response>,
    appliedState: () => State,
  ) {
    this.#options = options;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.#queue = new BoundedQueue(this.#limits.submissionsMax);
    this.#appliedState = appliedState;
  }

  attach(group: Replication): void {
    this.#group = group;
  }

  submit(command: Command): Promise<Response> {
    if (this.#isClosed) return Promise.reject(this.#closed());
    if (this.#group?.role !== "leader") return Promise.reject(this.#notLeader());
    const answer = Promise.withResolvers<Response>();
    const hasRoom = this.#queue.push({ command, answer });
    this.#schedule();
    return hasRoom ? answer.promise : Promise.reject(this.#queueFull());
  }

  /** Releases the answers of an applied entry. */
  onApplied(index: number, term: number): void {
    this.#parked.applied(index, term);
    if (this.#parked.entryCount === 0) this.#speculative = undefined;
    if (this.#queue.length > 0) this.#schedule();
  }

  /**
   * Leadership changed, or a snapshot replaced the state. Commands in flight may or may not take
   * effect.
   */
  onLeadershipLost(): void {
    this.#speculative = undefined;
    this.#parked.rejectAll();
    this.#rejectQueued(() => this.#notLeader());
  }

  close(): void {
    this.#isClosed = true;
    this.#speculative = undefined;
    this.#parked.rejectAll();
    this.#rejectQueued(() => this.#closed());
  }

  #rejectQueued(error: () => CodedError): void {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      next.answer.reject(error());
    }
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.timers.endOfTurn(() => {
      this.#isScheduled = false;
      this.#drain();
    });
  }

  #drain(): void {
    const group = this.#group;
    if (this.#isClosed || this.#queue.length === 0) return;
    if (group?.role !== "leader") {
      this.#rejectQueued(() => this.#notLeader());
      return;
    }
    if (!group.isLeaderReady) {
      this.#options.timers.after(READY_RETRY_MS, () => this.#schedule());
      return;
    }
    if (this.#parked.entryCount >= this.#limits.entriesInFlightMax) return;
    this.#proposeOne(group);
    if (this.#queue.length > 0) this.#schedule();
  }

  /** Handles commands until an entry is full, and proposes it. */
  #proposeOne(group: Replication): void {
    const { commandsPerEntryMax, entryBytesMax } = this.#limits;
    const before = this.#speculative;
    const records: string[] = [];
    const answers: ParkedAnswer[] = [];
    let bytes = 0;
    for (let count = 0; count < commandsPerEntryMax && bytes < entryBytesMax; count++) {
      const submission = this.#queue.shift();
      if (submission === undefined) break;
      const handled = this.#handle(submission);
      if (handled === undefined) continue;
      answers.push(this.#answerOf(submission.answer, handled.decision));
      for (const text of handled.texts) {
        records.push(text);
        bytes += text.length;
      }
    }
    if (records.length === 0) {
      if (answers.length > 0) this.#answerWithoutRecords(group, answers);
      return;
    }
    // `span` is the number of partition offsets that an entry takes: none for commands.
    const outcome = group.propose({ kind: "command", payload: encodeEntry(records), span: 0 });
    if (outcome.ok) {
      this.#parked.park({ index: outcome.index, term: outcome.term, answers });
      return;
    }
    // Nothing was proposed, so the speculative state is rolled back to before these commands.
    this.#speculative = before;
    const reason = outcome.reason === "overloaded" ? "overloaded" : "not-proposed";
    for (const answer of answers) answer.reject(reason);
  }

  /** Runs a command's handler. If that throws, rejects the command and returns undefined. */
  #handle(
    submission: Submission<Command, Response>,
  ):
    | { readonly decision: Decision<StateRecord, Response>; readonly texts: readonly string[] }
    | undefined {
    const { definition, clock, random, logger } = this.#options;
    try {
      const context = { nowMs: clock.wallMs(), random };
      const decision = definition.handle(this.#state(), submission.command, context);
      return { decision, texts: this.#speculate(decision) };
    } catch (error) {
      // Nothing has changed yet, so a bug fails only this command.
      logger.error({ stateMachine: definition.name, error }, "a command's handler failed");
      submission.answer.reject(CodedError.from(error));
      return undefined;
    }
  }

  /** Replays a decision's records on the speculative state; returns them as texts. */
  #speculate(decision: Decision<StateRecord, Response>): readonly string[] {
    if (!decision.ok || decision.records.length === 0) return [];
    const { definition } = this.#options;
    const texts = decision.records.map((record) => JSON.stringify(definition.recordToJson(record)));
    // A committed record that cannot be read would stop every replica, at every start.
    for (const text of texts) definition.recordFromJson(JSON.parse(text));
    let state = this.#state();
    for (const record of decision.records) state = definition.replay(state, record);
    this.#speculative = { state };
    return texts;
  }

  #state(): State {
    return this.#speculative === undefined ? this.#appliedState() : this.#speculative.state;
  }

  /**
   * Answers that store nothing, such as "already so" or a refusal, wait for two things. They may
   * rest on the speculative state, so the last entry in flight must be applied. And a successor may
   * have changed the state, so a majority must confirm this leader.
   */
  #answerWithoutRecords(group: Replication, answers: readonly ParkedAnswer[]): void {
    const applied = Promise.withResolvers<void>();
    const reject = (reason: RejectReason): void => {
      for (const answer of answers) answer.reject(reason);
    };
    const release = (): void => applied.resolve();
    if (!this.#parked.parkBehindLast({ release, reject })) release();
    Promise.all([applied.promise, group.confirmLeadership()]).then(
      () => {
        for (const answer of answers) answer.release();
      },
      (error: unknown) => {
        reject(CodedError.from(error).code === "THROTTLED" ? "overloaded" : "not-proposed");
      },
    );
  }

  #answerOf(
    answer: PromiseWithResolvers<Response>,
    decision: Decision<StateRecord, Response>,
  ): ParkedAnswer {
    const addsNothing = decision.ok && decision.records.length === 0;
    return {
      release: () => {
        if (decision.ok) answer.resolve(decision.response);
        else answer.reject(refusalError(decision));
      },
      reject: (reason) => {
        // The next leader may still commit proposed records. Any other command had no effect.
        const isInFlight = reason === "lost-leadership" && decision.ok && !addsNothing;
        if (reason === "overloaded") answer.reject(this.#overloaded());
        else answer.reject(isInFlight ? this.#outcomeUnknown() : this.#notLeader());
      },
    };
  }

  #notLeader(): CodedError {
    const { definition } = this.#options;
    const leader = this.#group?.leader;
    const details = leader === undefined ? {} : { leaderReplica: leader };
    return new CodedError("NOT_LEADER", `this replica does not lead ${definition.name}`, {
      details,
    });
  }

  #outcomeUnknown(): CodedError {
    const { name } = this.#options.definition;
    return new CodedError(
      "OUTCOME_UNKNOWN",
      `leadership of ${name} moved while the command was in flight; it may have been carried out`,
    );
  }

  #queueFull(): CodedError {
    const message = `${this.#queue.limit} commands wait already; try again a little later`;
    return new CodedError("THROTTLED", message);
  }

  #overloaded(): CodedError {
    const { name } = this.#options.definition;
    return new CodedError("THROTTLED", `the log of ${name} is full; try again a little later`);
  }

  #closed(): CodedError {
    return new CodedError(
      "NOT_LEADER",
      `this replica of ${this.#options.definition.name} is closed`,
    );
  }
}
