import { CodedError, type Timer, type Timers } from "@stratalog/base";
import type { RepairRequest, RepairsView } from "@stratalog/services";
import { RepairTerm, type RepairTermOptions } from "./repair-term.ts";
import type { RepairInfo } from "./repairs-view.ts";

interface RepairerOptions extends RepairTermOptions {
  /** The Raft term in which this broker is the controller; undefined while it is not. */
  controllerTerm(): number | undefined;
  readonly timers: Timers;
}

const ROUND_MS = 1_000;
/** Each round wakes every broker, so a cluster in which nothing happens has fewer. */
const QUIET_ROUND_MS = 3_000;
/** Delay after a change of the metadata during repairs: a finished move lets another begin. */
const EARLY_ROUND_MS = 100;
const QUEUED_MAX = 100;

/**
 * Runs rounds of repair and the requests of operators, one at a time, while this broker is the
 * controller.
 */
export class Repairer {
  readonly #options: RepairerOptions;
  readonly #stopWatching: () => void;
  #current: { readonly term: number; readonly repairs: RepairTerm } | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #queuedCount = 0;
  /** A "describe" request that is queued and has not started. Further ones share its answer. */
  #nextDescription: Promise<RepairsView> | undefined;
  #timer: Timer | undefined;
  /** Delay of the next round. */
  #delayMs = ROUND_MS;
  #isStopped = false;

  constructor(options: RepairerOptions) {
    this.#options = options;
    this.#stopWatching = options.view.onChange(() => {
      const delayMs = this.#current?.repairs.isBusy === true ? EARLY_ROUND_MS : ROUND_MS;
      if (delayMs >= this.#delayMs) return;
      this.#delayMs = delayMs;
      if (this.#timer !== undefined) this.#schedule();
    });
    this.#schedule();
  }

  /** What the last round found; undefined when no group needs a change, or on a non-controller. */
  get info(): RepairInfo | undefined {
    const repairs = this.#repairs();
    return repairs?.isBusy === true ? repairs.info : undefined;
  }

  /** Rejects with NOT_CONTROLLER, THROTTLED or the reason of a refusal. */
  async handle(request: RepairRequest): Promise<RepairsView> {
    const isShared = request.type === "describe";
    if (isShared && this.#nextDescription !== undefined) return this.#nextDescription;
    if (this.#queuedCount >= QUEUED_MAX) {
      throw new CodedError("THROTTLED", `${QUEUED_MAX} requests for repairs wait; try again`);
    }
    const answer = this.#enqueue(() => {
      if (isShared) this.#nextDescription = undefined;
      const repairs = this.#repairs();
      if (repairs !== undefined) return repairs.handle(request);
      throw new CodedError("NOT_CONTROLLER", "this broker is not the controller");
    });
    if (isShared) this.#nextDescription = answer;
    return answer;
  }

  stop(): void {
    this.#isStopped = true;
    this.#stopWatching();
    this.#timer?.cancel();
  }

  /**
   * The repairs of the current term; undefined unless this broker is the controller. Each term
   * starts with fresh state.
   */
  #repairs(): RepairTerm | undefined {
    const term = this.#isStopped ? undefined : this.#options.controllerTerm();
    if (term === undefined) this.#current = undefined;
    else if (term !== this.#current?.term) {
      this.#current = { term, repairs: new RepairTerm(this.#options) };
    }
    return this.#current?.repairs;
  }

  /** Runs `work` after everything that was queued before it. */
  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    this.#queuedCount++;
    const result = this.#queue.then(work).finally(() => this.#queuedCount--);
    this.#queue = result.catch(() => {});
    return result;
  }

  #schedule(): void {
    if (this.#isStopped) return;
    const pauseMs = this.#current?.repairs.pauseMs ?? 0;
    const delayMs = Math.max(pauseMs, this.#delayMs);
    this.#timer?.cancel();
    this.#timer = this.#options.timers.after(delayMs, () => void this.#round());
  }

  async #round(): Promise<void> {
    this.#timer = undefined;
    this.#delayMs = ROUND_MS;
    try {
      await this.#enqueue(async () => this.#repairs()?.round());
    } catch (error) {
      this.#options.logger.error({ error }, "a round of repairs failed");
    }
    if (this.#current?.repairs.isQuiet === true) this.#delayMs = QUIET_ROUND_MS;
    this.#schedule();
  }
}
