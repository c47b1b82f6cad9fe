import { CodedError } from "@stratalog/base";
import type { Deadline, PartContext } from "@stratalog/partition";
import { beginCommand, writeChange } from "../core/command-codec.ts";
import type { QueueChange } from "../core/queue-change.ts";

/** A command is proposed at this size, also when no call waits for it. */
const COMMAND_BYTES = 64 * 1024;
/** Scanning and other background work pause while this many bytes of commands are not applied. */
const BACKLOG_BYTES_MAX = 2 * 1024 * 1024;
const REFUSED_PAUSE_MS = 10;
const ANSWER_MS_MAX = 10_000;
const EMPTY_BYTES = beginCommand().length;

/**
 * The calls of one event-loop iteration. They are answered when the log is applied up to `index`.
 */
interface WaitingCalls {
  readonly answer: PromiseWithResolvers<void>;
  readonly deadline: Deadline;
  index: number;
}

/**
 * Writes a leader's changes to the log, in order. The changes of one event-loop iteration share a
 * command. Changes that no call waits for are held back until a call does or the next second
 * begins, so a topic without workers writes few commands.
 */
export class CommandStream {
  readonly #context: PartContext;
  readonly #wake: () => void;
  #command = beginCommand();
  readonly #unproposed: Uint8Array[] = [];
  #backlogBytes = 0;
  #proposedIndex = 0;
  #appliedIndex = 0;
  #keepsTogether = false;
  #open: WaitingCalls | undefined;
  readonly #waiting = new Set<WaitingCalls>();

  /** `wake` must schedule a call of `flush` for the end of the event-loop iteration. */
  constructor(context: PartContext, wake: () => void) {
    this.#context = context;
    this.#wake = wake;
  }

  /** Whether every change has been applied. */
  get isEmpty(): boolean {
    return this.#backlogBytes === 0 && this.#command.length === EMPTY_BYTES;
  }

  get isBackedUp(): boolean {
    return this.#backlogBytes > BACKLOG_BYTES_MAX;
  }

  add(change: QueueChange): void {
    writeChange(this.#command, change);
    this.#sealIfFull();
    this.#wake();
  }

  /** Puts the changes that `decide` adds into one command, so that all of them commit or none. */
  together(decide: () => void): void {
    this.#keepsTogether = true;
    try {
      decide();
    } finally {
      this.#keepsTogether = false;
    }
    this.#sealIfFull();
  }

  /**
   * Resolves when all changes so far are applied, and a majority has confirmed that this replica
   * was still the leader after the call. Only then may a client learn what the leader has decided
   * or read.
   */
  confirmed(): Promise<void> {
    this.#wake();
    return (this.#open ??= this.#openCalls()).answer.promise;
  }

  /** Proposes the changes that calls are waiting for, or with "all" every change. */
  flush(what: "awaited" | "all"): void {
    const calls = this.#open;
    if (calls !== undefined || what === "all") this.#seal();
    const hasCommands = this.#unproposed.length > 0;
    if (!this.#propose() || calls === undefined) return;
    this.#open = undefined;
    const index = this.#proposedIndex;
    if (hasCommands) {
      calls.index = index;
      return;
    }
    this.#context.state.replication.confirmLeadership().then(
      () => {
        calls.index = index;
        this.#answer();
      },
      (error: unknown) => this.#fail(calls, CodedError.from(error)),
    );
  }

  /** Called when a command of this leader has been applied. */
  onApplied(index: number, sizeBytes: number): void {
    const wasBackedUp = this.isBackedUp;
    this.#appliedIndex = index;
    this.#backlogBytes -= sizeBytes;
    this.#answer();
    if (wasBackedUp) this.#wake();
  }

  /** Fails all waiting calls, because the leadership has ended. */
  close(): void {
    const message = `leadership of ${this.#context.state.name} moved during the call; send it again`;
    for (const calls of this.#waiting)
      this.#fail(calls, new CodedError("OUTCOME_UNKNOWN", message));
  }

  #sealIfFull(): void {
    if (this.#command.length >= COMMAND_BYTES && !this.#keepsTogether) this.#seal();
  }

  #seal(): void {
    if (this.#command.length === EMPTY_BYTES) return;
    this.#unproposed.push(this.#command.toBytes());
    this.#backlogBytes += this.#command.length;
    this.#command = beginCommand();
  }

  /** Returns false when Raft refused a command, which is then tried again soon. */
  #propose(): boolean {
    const { state, deadlines } = this.#context;
    for (let payload; (payload = this.#unproposed[0]) !== undefined; this.#unproposed.shift()) {
      const result = state.replication.propose({ kind: "command", payload, span: 0 });
      if (!result.ok) {
        deadlines.add(REFUSED_PAUSE_MS, this.#wake);
        return false;
      }
      this.#proposedIndex = result.index;
    }
    return true;
  }

  #openCalls(): WaitingCalls {
    const { state, deadlines } = this.#context;
    const deadline = deadlines.add(ANSWER_MS_MAX, () => {
      const message = `no majority of ${state.name} answered within ${ANSWER_MS_MAX} ms`;
      this.#fail(calls, new CodedError("REQUEST_TIMED_OUT", `${message}; send the call again`));
    });
    const calls: WaitingCalls = {
      answer: Promise.withResolvers<void>(),
      deadline,
      index: Infinity,
    };
    this.#waiting.add(calls);
    return calls;
  }

  #answer(): void {
    for (const calls of this.#waiting) {
      if (calls.index > this.#appliedIndex) continue;
      this.#end(calls);
      calls.answer.resolve();
    }
  }

  #fail(calls: WaitingCalls, error: CodedError): void {
    this.#end(calls);
    calls.answer.reject(error);
  }

  #end(calls: WaitingCalls): void {
    if (this.#open === calls) this.#open = undefined;
    this.#waiting.delete(calls);
    this.#context.deadlines.remove(calls.deadline);
  }
}
