import { onAbort } from "../runtime/abort-watch.ts";
import type { PostgresConnection } from "./connection.ts";

type State =
  | { readonly name: "usable" }
  /** The connection is closed, which also rolls back while a statement runs. */
  | { readonly name: "discarded"; readonly error: unknown };

/** A pool's connection during one transaction. It is discarded if it is lost or the signal aborts. */
export class BorrowedConnection {
  readonly #sql: PostgresConnection;
  readonly #forgetSignal: () => void;
  readonly #onLost = (error: Error): void => this.discard(error);
  #state: State = { name: "usable" };

  constructor(sql: PostgresConnection, signal: AbortSignal) {
    this.#sql = sql;
    sql.on("error", this.#onLost);
    this.#forgetSignal = onAbort(signal, () => this.discard(signal.reason));
  }

  /** Only the first error counts: a query on a lost connection says only that it is "not queryable". */
  discard(error: unknown): void {
    if (this.#state.name === "discarded") return;
    this.#state = { name: "discarded", error };
    this.#sql.release(true);
  }

  /** PGlite keeps its one session when a connection closes, so closing alone does not roll back. */
  rollBackAndDiscard(error: unknown): void {
    if (this.#state.name === "usable") this.#sql.query("ROLLBACK").catch(() => {});
    this.discard(error);
  }

  /** Returns the connection to its pool, or throws the error for which it was discarded. */
  giveBack(): void {
    this.#forgetSignal();
    // A discarded connection keeps the listener, because an error without one ends the process.
    if (this.#state.name === "discarded") throw this.#state.error;
    this.#sql.release();
    this.#sql.off("error", this.#onLost);
  }
}
