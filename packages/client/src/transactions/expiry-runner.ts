import { CodedError, SUBCODE } from "@stratalog/base";
import { CallContext } from "../groups/call-context.ts";
import type { EventLoopYielder } from "../groups/event-loop-yielder.ts";
import type { RunSettings } from "../groups/run-options.ts";
import { retryDelayMs } from "../handlers/core/retry-policy.ts";
import { FailureLog } from "../handlers/failure-log.ts";
import type { DueKey } from "./core/state-table.ts";
import type { ExpiryCalls } from "./expiry-calls.ts";
import type { Outputs } from "./output-buffer.ts";
import type { EncodedOutput } from "./output-encoder.ts";
import type { OwnedStates } from "./owned-states.ts";
import type { StatePartition, StatesContext } from "./state-partition.ts";

/** Keys that expire between two turns of the event loop. */
const SLICE_KEYS = 1_000;

/** The transform, as its expiries see it. */
export interface ExpirySink {
  /** While it is, no expiry starts. */
  readonly isFull: boolean;
  readonly blocks: { watch(): void };
  flush(): Promise<void>;
  /** Gets the results of an expiry in the step in which its changes are applied. */
  addExpiry(own: StatePartition, outputs: Outputs): void;
}

interface RunnerDependencies {
  readonly context: StatesContext;
  readonly owned: OwnedStates;
  readonly expiries: ExpiryCalls;
  readonly sink: ExpirySink;
  readonly settings: RunSettings;
  readonly yielder: EventLoopYielder;
}

/** The keys of one partition that are due by a time. */
interface DueWork {
  readonly own: StatePartition;
  readonly dueByMs: number;
  /** Aborts when no further expiry may start. */
  readonly stop: AbortSignal;
}

/**
 * Lets the states of keys expire that get no record, beside the handlers. A key that a record has
 * is left for later, and an expiry does not count if a record takes its key meanwhile.
 */
export class ExpiryRunner {
  readonly #deps: RunnerDependencies;
  readonly #failures: FailureLog<{ readonly partition: number; readonly attempt: number }>;

  constructor(deps: RunnerDependencies) {
    const { cluster, topic, scope } = deps.context;
    this.#deps = deps;
    this.#failures = new FailureLog(
      {
        fields: { topic },
        items: "expiries of states",
        describe: (call) => ({ ...call, name: `onExpiry in ${topic}/${call.partition}` }),
      },
      cluster.environment,
    );
    scope.onClose(() => this.#failures.close());
  }

  /** Rejects when `onExpiry` has failed for good. There is no record to make a dead letter of. */
  async expireDue(own: StatePartition, dueByMs: number, stop: AbortSignal): Promise<void> {
    const { context, settings } = this.#deps;
    const work = { own, dueByMs, stop };
    for (let hasProgress = true; hasProgress && this.#mayStart(work);) {
      const keys = own.states.schedule.take(dueByMs, SLICE_KEYS);
      const left = keys.values();
      const length = Math.min(settings.concurrency, keys.length);
      const counts = await Promise.all(Array.from({ length }, () => this.#expireEach(work, left)));
      own.states.putBack(keys);
      hasProgress = counts.some((count) => count > 0);
      await new Promise<void>((resolve) => context.cluster.environment.timers.endOfTurn(resolve));
    }
  }

  #mayStart({ own, stop }: DueWork): boolean {
    return !stop.aborted && !own.isDropped && own.isActive;
  }

  /** Resolves with the number of keys whose states have expired. */
  async #expireEach(work: DueWork, keys: Iterable<string>): Promise<number> {
    const { owned, sink, yielder } = this.#deps;
    let count = 0;
    for (const key of keys) {
      if (yielder.isDue) await yielder.yield();
      if (sink.isFull) await sink.flush();
      if (owned.isLoading) break;
      if (await this.#expire(work, key)) count++;
    }
    return count;
  }

  async #expire(work: DueWork, key: string): Promise<boolean> {
    const { context, owned, sink } = this.#deps;
    const { own, dueByMs } = work;
    for (let attempt = 1; this.#mayStart(work); attempt++) {
      const due = own.states.draftIfDue(key, dueByMs, context.clock.nowMs());
      if (due === undefined) break;
      own.states.noteRunning(due.draft);
      let outputs: readonly EncodedOutput[];
      try {
        outputs = await this.#call(work, due, attempt);
      } catch (error) {
        own.states.endRunning(due.draft);
        if (this.#mayStart(work)) await this.#backOff(work, { attempt, error });
        continue;
      }
      if (!own.states.endRunning(due.draft) || own.isDropped || own.isOutdated()) break;
      owned.apply(own.states, due.draft);
      sink.addExpiry(own, Object.assign(outputs, { hasExpiries: true }));
      return true;
    }
    return false;
  }

  async #call(work: DueWork, due: DueKey, attempt: number): Promise<readonly EncodedOutput[]> {
    const { context, expiries, sink, settings } = this.#deps;
    const { timeoutMs } = settings;
    if (due.atMs === undefined) return [];
    sink.blocks.watch();
    const call = new CallContext(attempt, work.own.signal);
    try {
      const calling = expiries.expire(due.draft, call, due.atMs, work.dueByMs);
      if (timeoutMs === undefined) return await calling;
      return await context.scope.within(calling, { timeoutMs }, () => timedOut(call, timeoutMs));
    } finally {
      call.end();
    }
  }

  /** Rethrows the error if there is no further attempt. */
  async #backOff(work: DueWork, failure: { attempt: number; error: unknown }): Promise<void> {
    const { context, settings } = this.#deps;
    const { attempt, error } = failure;
    const delayMs = retryDelayMs(settings.retry, failure, context.cluster.environment.random);
    if (delayMs === undefined) throw error ?? new Error("onExpiry failed without an error");
    this.#failures.note({ partition: work.own.partition, attempt }, "has failed", error);
    await context.scope.sleep(delayMs, work.stop).catch(() => {
      // The partition's next owner makes the next attempt.
    });
  }
}

function timedOut(call: CallContext, timeoutMs: number): CodedError {
  const message = `onExpiry did not finish within timeoutMs, ${timeoutMs} ms`;
  const details = { subcode: SUBCODE.handlerTimedOut, timeoutMs };
  call.abort(new CodedError("ABORTED", message, { details }));
  return new CodedError("REQUEST_TIMED_OUT", message, { details });
}
