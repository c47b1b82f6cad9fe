import {
  type Backoff,
  brokerId,
  type BrokerId,
  type Clock,
  CodedError,
  type ErrorCode,
  present,
  retry,
  type Timers,
  withTimeout,
} from "@stratalog/base";
import type {
  ControllerCommand,
  ControllerResponse,
  ControllerResponseOf,
} from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import type { Controller } from "@stratalog/services";
import {
  asControllerError,
  CONTROLLER_RELAY,
  CONTROLLER_SUBMIT,
  controllerOf,
} from "./controller-server.ts";
import type { ControllerReplica } from "./metadata-machine.ts";

/**
 * Limit of one attempt: a controller that is cut off does not answer, and another may have taken
 * over.
 */
const ATTEMPT_MS = 3_000;
/** A shorter attempt, at the end of a caller's time, says nothing about the broker. */
const FAIR_ATTEMPT_MS = 100;
const BACKOFF: Backoff = { firstMs: 20, maxMs: 500 };

/** Nothing was done, and the same command may succeed later or elsewhere. */
const RETRIED: ReadonlySet<ErrorCode> = new Set([
  "NOT_CONTROLLER",
  "BROKER_NOT_AVAILABLE",
  "THROTTLED",
  "CLUSTER_NOT_FORMED",
]);
/** The command may have been executed. */
const UNKNOWN: ReadonlySet<ErrorCode> = new Set(["REQUEST_TIMED_OUT", "OUTCOME_UNKNOWN"]);
/** The broker that was asked did not answer. */
const SILENT: ReadonlySet<ErrorCode> = new Set(["BROKER_NOT_AVAILABLE", "REQUEST_TIMED_OUT"]);
/** Commands whose repetition would be refused, or would take effect twice. */
const NOT_REPEATABLE: ReadonlySet<ControllerCommand["type"]> = new Set([
  "delete-topic",
  "undelete-topic",
  "add-partitions",
  "change-access",
]);

export interface ControllerClientOptions {
  readonly self: BrokerId;
  readonly voters: () => readonly BrokerId[];
  /** This broker's own replica; undefined unless it votes. */
  readonly replica: () => ControllerReplica | undefined;
  readonly calls: Calls;
  readonly clock: Clock;
  readonly timers: Timers;
}

/**
 * Finds the controller and retries commands that had no effect. Reports an unknown outcome when a
 * command may have had one.
 */
export class RetryingControllerClient implements Controller {
  readonly #options: ControllerClientOptions;
  /** The broker that gets the next attempt. */
  #target: BrokerId;
  /** The most recent target that failed to answer. */
  #silent: BrokerId | undefined;
  /** The controller does not answer this broker, so the target relays commands to it. */
  #isRelayed = false;
  /** The controller that this broker's replica has named last. */
  #elected: BrokerId | undefined;

  constructor(options: ControllerClientOptions) {
    this.#options = options;
    const { self } = options;
    const voters = options.voters();
    this.#target = voters.includes(self) ? self : present(voters[0], "a voter");
  }

  /**
   * Rejects with the controller's refusal, or with CONTROLLER_NOT_AVAILABLE or OUTCOME_UNKNOWN at
   * the timeout.
   */
  async submit<C extends ControllerCommand>(
    command: C,
    options: { readonly timeoutMs: number },
  ): Promise<ControllerResponseOf<C>> {
    const { clock, timers } = this.#options;
    const deadlineMs = clock.monotonicMs() + options.timeoutMs;
    // A command that cannot be sent again gains nothing from giving up early.
    const attemptMs = NOT_REPEATABLE.has(command.type) ? Infinity : ATTEMPT_MS;
    const attempt = async (): Promise<ControllerResponse> => {
      const leftMs = deadlineMs - clock.monotonicMs();
      this.#followElection();
      try {
        return await this.#attempt(command, Math.max(1, Math.min(leftMs, attemptMs)));
      } catch (error) {
        const failure = CodedError.from(error);
        const wasCutShort = failure.code === "REQUEST_TIMED_OUT" && leftMs < FAIR_ATTEMPT_MS;
        if (!wasCutShort) this.#chooseNextTarget(failure);
        throw failure;
      }
    };
    const response = await retry(attempt, {
      timers,
      backoff: BACKOFF,
      deadline: { clock, atMs: deadlineMs },
      shouldRetry: (error) => {
        const failure = CodedError.from(error);
        return RETRIED.has(failure.code) || this.#isRepeatable(command, failure);
      },
      errorAtLimit: (error) => unavailable(CodedError.from(error), options.timeoutMs),
    });
    // The answer was checked against the shape for this type of command.
    return response as ControllerResponseOf<C>;
  }

  async #attempt(command: ControllerCommand, timeoutMs: number): Promise<ControllerResponse> {
    const { self, calls, timers } = this.#options;
    const replica = this.#options.replica();
    if (replica !== undefined && (this.#target === self || replica.isLeader)) {
      try {
        const what = `the controller's ${command.type}`;
        return await withTimeout(timers, replica.submit(command), { timeoutMs, what });
      } catch (error) {
        throw asControllerError(error, replica);
      }
    }
    const call = this.#isRelayed ? CONTROLLER_RELAY : CONTROLLER_SUBMIT;
    return await call.ask(calls, this.#target, command, { timeoutMs });
  }

  /** A voter knows of a new controller, and need not wait for the former one to time out. */
  #followElection(): void {
    const replica = this.#options.replica();
    const elected = replica && controllerOf(replica);
    if (elected === undefined || elected === this.#elected) return;
    this.#target = this.#elected = elected;
    this.#silent = undefined;
    this.#isRelayed = false;
  }

  #isRepeatable(command: ControllerCommand, failure: CodedError): boolean {
    return UNKNOWN.has(failure.code) && !NOT_REPEATABLE.has(command.type);
  }

  /** Selects the broker that the error names, or else the next voter. */
  #chooseNextTarget(failure: CodedError): void {
    if (!RETRIED.has(failure.code) && !UNKNOWN.has(failure.code)) return;
    const { self } = this.#options;
    const voters = this.#options.voters();
    const hint = failure.code === "NOT_CONTROLLER" ? failure.details["leaderId"] : undefined;
    const hinted = typeof hint === "number" ? brokerId(hint) : undefined;
    // The target reaches a controller that this broker cannot reach, so the target must relay.
    this.#isRelayed = hinted !== undefined && hinted === this.#silent && this.#target !== self;
    if (this.#isRelayed) return;
    if (hinted !== undefined && hinted !== this.#target && hinted !== this.#silent) {
      this.#target = hinted;
      return;
    }
    if (SILENT.has(failure.code)) this.#silent = this.#target;
    const position = voters.indexOf(this.#target);
    this.#target = present(voters[(position + 1) % voters.length], "a voter");
  }
}

function unavailable(failure: CodedError, timeoutMs: number): CodedError {
  if (UNKNOWN.has(failure.code) || failure.code === "CLUSTER_NOT_FORMED") return failure;
  const message = `no controller answered within ${timeoutMs} ms; last: ${failure.message}`;
  return new CodedError("CONTROLLER_NOT_AVAILABLE", message, { cause: failure });
}
