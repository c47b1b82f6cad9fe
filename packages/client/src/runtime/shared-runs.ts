import { onAbort } from "./abort-watch.ts";
import { abortedError } from "./scope.ts";

interface Run<Result> {
  readonly kind: unknown;
  readonly stop: AbortController;
  readonly result: Promise<Result>;
  callerCount: number;
  hasStarted: boolean;
}

/**
 * Runs work one call at a time, and lets queued calls share a run. No call joins a run that has
 * started, because that run may have missed what happened just before the call.
 */
export class SharedRuns<Result> {
  #last: Run<Result> | undefined;

  /** Resolves when the runs that were asked for so far have ended, whatever their outcome. */
  async idle(): Promise<void> {
    await this.#last?.result.catch(() => {});
  }

  /** Calls of the same `kind` do the same work. It is aborted once all its callers have aborted. */
  run(
    kind: unknown,
    signal: AbortSignal | undefined,
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    if (signal?.aborted === true) return Promise.reject(abortedError(signal));
    const last = this.#last;
    const canJoin = last?.hasStarted === false && last.kind === kind && last.callerCount > 0;
    const run = canJoin ? last : this.#enqueue(kind, work);
    run.callerCount += 1;
    if (signal === undefined) return run.result;
    return new Promise((resolve, reject) => {
      const forget = onAbort(signal, () => {
        run.callerCount -= 1;
        if (run.callerCount === 0) run.stop.abort(signal.reason);
        // The last caller gets the work's own error, which may say what it was waiting for.
        if (run.callerCount > 0 || !run.hasStarted) reject(abortedError(signal));
      });
      run.result.finally(forget).then(resolve, reject);
    });
  }

  #enqueue(kind: unknown, work: (signal: AbortSignal) => Promise<Result>): Run<Result> {
    const stop = new AbortController();
    const result = this.idle().then(() => {
      run.hasStarted = true;
      if (stop.signal.aborted) throw abortedError(stop.signal);
      return work(stop.signal);
    });
    const run: Run<Result> = { kind, stop, result, callerCount: 0, hasStarted: false };
    this.#last = run;
    return run;
  }
}
