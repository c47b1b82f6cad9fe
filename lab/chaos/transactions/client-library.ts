import type { RequestKind } from "./held-requests.ts";

export const TOPIC = "history";
export const PARTITIONS = 4;
export const TRANSACTION_TIMEOUT_MS = 3_000;
/** Short, so that clients give up on a paused or isolated broker before the fault ends. */
export const REQUEST_TIMEOUT_MS = 1_500;

/** One instance of a transactional producer. After a failure it is closed, unless `abort` works. */
export interface Instance {
  begin(): Promise<void>;
  /** Resolves with the record's offset. */
  send(partition: number, value: string): Promise<number>;
  /** For partition 0, in the group that has the name of the transactional id. */
  commitOffset(offset: number): Promise<void>;
  /** Resolves with what the client says. A rejection says nothing: the outcome is unknown. */
  commit(): Promise<"committed" | "aborted">;
  abort(): Promise<void>;
  /** Drops the connections without another request, as the end of its process would. */
  close(): void;
}

/** What a reader of committed records reports. */
export interface ReadListener {
  onRecord(partition: number, offset: number, value: string): void;
  /** The reader may go on at other offsets. */
  onRebalance(): void;
  onFailure(error: Error): void;
}

/** A client under test, connected to one cluster. */
export interface ClientLibrary {
  readonly name: string;
  readonly requestKinds: readonly RequestKind[];
  /** Whether an instance may abort and go on after a `send` has failed. */
  readonly outlivesFailedSend: boolean;
  /** Whether it may go on after an unknown outcome. */
  readonly outlivesUnknown: boolean;
  /** Kinds that are not delivered late across a fault, since a new coordinator would believe them. */
  readonly exemptKinds: readonly RequestKind[];
  /** Resolves when the instance has fenced its predecessors. */
  start(transactionalId: string): Promise<Instance>;
  /** Reads the whole topic from its beginning. */
  read(listener: ReadListener): Promise<void>;
}
