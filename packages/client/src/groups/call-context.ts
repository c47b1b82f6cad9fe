import type { CodedError } from "@stratalog/base";
import { onAbort } from "../runtime/abort-watch.ts";
import type { HandlerContext } from "./run-options.ts";

/**
 * The context of one handler call. The signal is created on first use, because most handlers never
 * read it.
 */
export class CallContext implements HandlerContext {
  readonly attempt: number;
  readonly #partitionSignal: AbortSignal;
  #controller: AbortController | undefined;
  #unlink: (() => void) | undefined;

  constructor(attempt: number, partitionSignal: AbortSignal) {
    this.attempt = attempt;
    this.#partitionSignal = partitionSignal;
  }

  /** Aborts when the signal of the record's partition does, but only until `end`. */
  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      const controller = new AbortController();
      const abort = (): void => controller.abort(this.#partitionSignal.reason);
      this.#controller = controller;
      if (this.#partitionSignal.aborted) abort();
      else this.#unlink = onAbort(this.#partitionSignal, abort);
    }
    return this.#controller.signal;
  }

  /** Ends the call while its handler still runs, and aborts the signal. */
  abort(reason: CodedError): void {
    this.end();
    this.#controller ??= new AbortController();
    this.#controller.abort(reason);
  }

  /** Ends the call; its signal no longer aborts. */
  end(): void {
    this.#unlink?.();
  }
}
