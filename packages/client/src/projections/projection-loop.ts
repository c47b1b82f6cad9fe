import type { RunningCode } from "../connection/await-close.ts";
import type { ConsumerStatus } from "../groups/consumer-status.ts";
import type { Scope } from "../runtime/scope.ts";

/** Reads a projection's records and applies them, as a member of its group or in time order. */
export interface ProjectionLoop {
  /** Resolves when the group has the first stored positions, or the loop has begun to wait. */
  readonly started: PromiseWithResolvers<void>;
  /** Closing it ends `run` after the current transaction. */
  readonly reading: Scope;
  /** The failure of a transaction that is being retried. */
  readonly retried: Error | undefined;
  /** Whether the brokers are in reach. */
  readonly connection: ConsumerStatus;
  /** The call of `apply` that a close waits for. */
  readonly running: RunningCode;
  /** Rejects if the projection cannot continue. */
  run(): Promise<void>;
  /** Gives up the current transaction. */
  abort(): void;
  /** Gives the group the last positions, and leaves it. */
  leave(timeoutMs: number): Promise<void>;
}
