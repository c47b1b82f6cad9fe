import { CodedError } from "@stratalog/base";

/**
 * Open calls of a listener, so that it can end streams and long polls when it stops. Bounded by the
 * listener's connections and streams per connection.
 */
export class OpenCalls {
  readonly #open = new Set<OpenCall>();
  #isDraining = false;

  get count(): number {
    return this.#open.size;
  }

  /** Whether the listener is stopping, so that calls end once started work is answered. */
  get isDraining(): boolean {
    return this.#isDraining;
  }

  /**
   * Registers a call. Ends it immediately if the listener is stopping. Returns a function that
   * removes it.
   */
  add(call: OpenCall): () => void {
    this.#open.add(call);
    if (this.#isDraining) call.end(stoppingError());
    return () => {
      this.#open.delete(call);
    };
  }

  /** Ends all calls after their started work. */
  drain(): void {
    this.#isDraining = true;
    for (const call of this.#open) call.end(stoppingError());
  }

  /** Ends the streams of one connection after their started work. */
  drainConnection(connection: object, why: string): void {
    const message = `the connection ${why}; the next call opens another one`;
    for (const call of this.#open) {
      if (call.connection === connection) call.end(new CodedError("BROKER_NOT_AVAILABLE", message));
    }
  }
}

/** A call that the listener can end. */
export interface OpenCall {
  /** Set for streams only, so that they can be ended when the connection is at its maximum age. */
  readonly connection?: object | undefined;
  /** Ends the call with this reason once started work is answered. */
  readonly end: (reason: CodedError) => void;
}

/** The error for a call that the listener's stop ended. */
export function stoppingError(): CodedError {
  return new CodedError("BROKER_NOT_AVAILABLE", "the broker is stopping; ask another one");
}
