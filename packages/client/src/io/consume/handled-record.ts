import type { ConsumedRecord } from "../../core/consumed-record.ts";
import { onAbort } from "../abort-watch.ts";
import type { HandlerContext } from "./run-options.ts";
import type { HeldBatch, RunLane } from "./run-lane.ts";

/** A record that `Consumer.run` passes to its handler, with the state that lasts across retries. */
export class HandledRecord<Key, Value> {
  readonly record: ConsumedRecord<Key, Value>;
  /** The state that `Consumer.run` keeps for the record's partition. */
  readonly lane: RunLane<Key, Value>;
  /** The fetched batch that contains the record. */
  readonly batch: HeldBatch<Key, Value>;
  /** Number of calls of its handler. */
  attempts = 0;
  /** Start of the last call, monotonic. */
  startedMs = 0;

  constructor(
    record: ConsumedRecord<Key, Value>,
    lane: RunLane<Key, Value>,
    batch: HeldBatch<Key, Value>,
  ) {
    this.record = record;
    this.lane = lane;
    this.batch = batch;
  }
}

/**
 * The context of one handler call. The signal is created on first use, because most handlers never
 * read it.
 */
export class CallContext implements HandlerContext {
  readonly attempt: number;
  readonly #laneSignal: AbortSignal;
  #controller: AbortController | undefined;
  #unlink: (() => void) | undefined;

  constructor(attempt: number, laneSignal: AbortSignal) {
    this.attempt = attempt;
    this.#laneSignal = laneSignal;
  }

  /** Aborts when the signal of the record's lane does, but only until `end`. */
  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      const controller = new AbortController();
      const abort = (): void => controller.abort(this.#laneSignal.reason);
      this.#controller = controller;
      if (this.#laneSignal.aborted) abort();
      else this.#unlink = onAbort(this.#laneSignal, abort);
    }
    return this.#controller.signal;
  }

  /** Ends the call; its signal no longer aborts. */
  end(): void {
    this.#unlink?.();
  }
}
