/** What {@link postgresOffsets} needs from a connection. `PoolClient` of `pg` has it. */
export interface PostgresConnection {
  /** Runs SQL with the parameters $1, $2 and so on. */
  query(sql: string, parameters?: unknown[]): Promise<{ readonly rows: unknown[] }>;
  /** Returns the connection to its pool, or closes it. */
  release(destroy?: boolean): void;
  /** Adds a listener for the loss of the connection. */
  on(event: "error", listener: (error: Error) => void): unknown;
  /** Removes that listener. */
  off(event: "error", listener: (error: Error) => void): unknown;
}

/** The server sends this after each query. The status "I" means idle, outside any transaction. */
type ReadyListener = (message: { readonly status: string }) => void;

/** The private emitter of protocol messages in a client of `pg`. Other drivers may lack it. */
interface ProtocolMessages {
  prependListener?(event: "readyForQuery", listener: ReadyListener): void;
  off?(event: "readyForQuery", listener: ReadyListener): void;
}

/**
 * Calls `onEnded` when the connection leaves its transaction, before the driver sends the next
 * statement. With another driver than `pg` it may never be called. Returns a function that stops it.
 */
export function watchTransactionEnd(sql: PostgresConnection, onEnded: () => void): () => void {
  const messages = (sql as { readonly connection?: ProtocolMessages }).connection;
  const onReady: ReadyListener = ({ status }) => {
    if (status === "I") onEnded();
  };
  messages?.prependListener?.("readyForQuery", onReady);
  return () => messages?.off?.("readyForQuery", onReady);
}

/** The SQLSTATE of a server's error. */
export function codeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown } | undefined)?.code;
}
