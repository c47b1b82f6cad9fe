import { CodedError, SUBCODE, type Timer } from "@stratalog/base";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import type { Work } from "./core/work-window.ts";
import type { TelemetrySpan } from "../ports/client-telemetry.ts";
import type { Cluster } from "../connection/cluster.ts";
import { isolateCalls } from "../handlers/isolate-calls.ts";
import { type FunctionMark, markClosures } from "../runtime/function-marks.ts";
import { Tracer } from "../tracing/tracer.ts";
import { CallContext } from "./call-context.ts";
import type { HandledRecord } from "./partition-run.ts";
import type { RecordHandler } from "./run-options.ts";

/** A record in the window of its partition. */
export type RecordWork<Key, Value> = Work<HandledRecord<Key, Value>>;

interface HandlerCallsOptions<Key, Value> {
  readonly cluster: Cluster;
  readonly group: string | undefined;
  readonly handler: RecordHandler<Key, Value>;
  readonly timeoutMs: number | undefined;
  readonly onDone: (work: RecordWork<Key, Value>, result: unknown) => void;
  readonly onFailed: (work: RecordWork<Key, Value>, error: unknown) => void;
}

/** Calls the handler of a run, and reports one outcome for each call. */
export class HandlerCalls<Key, Value> {
  readonly #options: HandlerCallsOptions<Key, Value>;
  /** The time limits of the calls that are running. */
  readonly #timers = new Set<Timer>();
  /** Shows in the stack of whatever the handler calls or awaits. */
  readonly mark: FunctionMark;

  constructor(options: HandlerCallsOptions<Key, Value>) {
    const tracer = Tracer.of(options.cluster);
    const calls = tracer === undefined ? options : withSpans(options, tracer);
    this.#options = { ...calls, handler: isolateCalls(calls.handler) };
    this.mark = markClosures(this.#options.handler, this.#await);
  }

  /** Makes one attempt. The outcome of a synchronous handler is reported before this returns. */
  call(work: RecordWork<Key, Value>, nowMs: number): void {
    const { handler, onDone, onFailed } = this.#options;
    const { item } = work;
    item.attempts++;
    item.startedMs = nowMs;
    const context = new CallContext(item.attempts, item.partitionRun.signal);
    let outcome: unknown;
    try {
      outcome = handler(item.record, context);
    } catch (error) {
      context.end();
      onFailed(work, error);
      return;
    }
    if (isPromiseLike(outcome)) {
      void this.#await(work, outcome, context);
      return;
    }
    context.end();
    onDone(work, outcome);
  }

  /** Cancels the time limits, which would keep the process alive after the end of the run. */
  stop(): void {
    for (const timer of this.#timers) timer.cancel();
  }

  readonly #await = async (
    work: RecordWork<Key, Value>,
    outcome: PromiseLike<unknown>,
    context: CallContext,
  ): Promise<void> => {
    const { timeoutMs, onDone, onFailed } = this.#options;
    const timer = timeoutMs === undefined ? undefined : this.#limit(work, context, timeoutMs);
    let result: unknown;
    try {
      result = await outcome;
    } catch (error) {
      if (this.#endInTime(context, timer)) onFailed(work, error);
      return;
    }
    if (this.#endInTime(context, timer)) onDone(work, result);
  };

  /** Returns false when the call has timed out, so that its outcome has been reported already. */
  #endInTime(context: CallContext, timer: Timer | undefined): boolean {
    context.end();
    timer?.cancel();
    return timer === undefined || this.#timers.delete(timer);
  }

  #limit(work: RecordWork<Key, Value>, context: CallContext, timeoutMs: number): Timer {
    const { cluster, onFailed } = this.#options;
    const { topic, partition, position: offset } = work.item.record;
    const timer = cluster.environment.timers.after(timeoutMs, () => {
      this.#timers.delete(timer);
      const message =
        `the handler of ${topic}/${partition} at offset ${offset} did not finish within ` +
        `timeoutMs, ${timeoutMs} ms`;
      const details = { subcode: SUBCODE.handlerTimedOut, timeoutMs, topic, partition, offset };
      context.abort(new CodedError("ABORTED", message, { details }));
      // Programs take a run that rejects with ABORTED for one that they have stopped themselves.
      onFailed(work, new CodedError("REQUEST_TIMED_OUT", message, { details }));
    });
    this.#timers.add(timer);
    return timer;
  }
}

/** Runs each call in a span. The span ends with the call's outcome, which may be its timeout. */
function withSpans<Key, Value>(
  options: HandlerCallsOptions<Key, Value>,
  tracer: Tracer,
): HandlerCallsOptions<Key, Value> {
  const { group, handler, onDone, onFailed } = options;
  const spans = new WeakMap<object, TelemetrySpan>();
  return {
    ...options,
    handler(record, context) {
      const span = tracer.startProcess(record, group, context.attempt);
      spans.set(record, span);
      return span.run(() => handler(record, context));
    },
    onDone(work, result) {
      const { record } = work.item;
      spans.get(record)?.end({ record });
      onDone(work, result);
    },
    onFailed(work, error) {
      const { record } = work.item;
      spans.get(record)?.end({ record, failure: { error } });
      onFailed(work, error);
    },
  };
}
