import type { CodedError } from "@stratalog/base";
import type { PartitionQueues, RefusedRange, Settlement } from "@stratalog/queues";
import type { Principal } from "../access/principal.ts";
import type { QueueRef } from "./queue-info.ts";
import type { JobsAnswer, JobsRequest, PartitionJobs, WorkRequest } from "./work-request.ts";

/** What a broker serves of a queue. */
export interface QueueLayout {
  readonly partitionCount: number;
  /** The partitions that it leads. */
  readonly partitions: readonly number[];
  /** The term in which it leads each of them. */
  readonly terms: readonly number[];
  /**
   * Jobs that wait in a worker would start in bursts, use up `maxRunning`, or escape replacement.
   * After a crash, the leader would not know whether they have used their only attempt.
   */
  readonly forbidsPrefetch: boolean;
  /** Always true. The gRPC contract lets clients check it before they use `holdQueue`. */
  readonly supportsHold: boolean;
}

/** Settlements and renewals for one partition. */
export interface WorkReport {
  readonly id: number;
  readonly partition: number;
  readonly settlements: readonly Settlement[];
  readonly renewTokens: readonly number[];
}

/** The answer to a report. */
export type WorkReceipt =
  | { id: number; refused: readonly RefusedRange[]; endedTokens: readonly number[] }
  | { id: number; error: CodedError };

/** The answer to an ask. */
export interface JobDelivery {
  readonly id: number;
  readonly locks: readonly PartitionJobs[];
}

/** Tells a worker to stop a job that it holds. */
export interface AbortNotice {
  readonly partition: number;
  readonly token: number;
  readonly offset: number;
}

/** Jobs that are locked for a worker, whether or not they have reached it. */
export interface OwnJobsNotice {
  readonly partition: number;
  readonly token: number;
  readonly offset: number;
  readonly count: number;
}

export type AbortSource = Pick<PartitionQueues, "abortedJobs" | "onAbort">;

/** One message to a worker. */
export interface WorkNews {
  readonly layout: QueueLayout | undefined;
  readonly receipts: readonly WorkReceipt[];
  readonly deliveries: readonly JobDelivery[];
  readonly aborted: readonly AbortNotice[];
  readonly ownJobs: readonly OwnJobsNotice[];
  readonly hasJobs: boolean;
  /** The queue has just been put on hold. */
  readonly wasHeld: boolean;
}

/** A worker's stream. */
export interface WorkStream {
  readonly isWritable: boolean;
  send(news: WorkNews): void;
  setReading(isReading: boolean): void;
  end(): void;
  fail(error: unknown): void;
}

/** Who works on what. */
export interface WorkerOnStream {
  readonly queue: QueueRef;
  readonly worker: string;
  /** The same on all streams of one worker, and on no others. */
  readonly workerId?: number | undefined;
  readonly lockMs: number | undefined;
  readonly principal: Principal;
  readonly stream: WorkStream;
}

/** The calls that a session makes for its worker. */
export interface WorkCalls {
  take(request: JobsRequest, principal: Principal): Promise<JobsAnswer>;
  awaitWork(request: WorkRequest, principal: Principal): Promise<boolean>;
  settle(
    queue: QueueRef,
    partition: number,
    settlements: readonly Settlement[],
    principal: Principal,
  ): Promise<readonly RefusedRange[]>;
  renew(
    queue: QueueRef,
    partition: number,
    tokens: readonly number[],
    principal: Principal,
  ): Promise<readonly number[]>;
  abortsOf(queue: QueueRef, partition: number): AbortSource | undefined;
  lockedFor(worker: WorkerOnStream, partition: number): readonly OwnJobsNotice[];
  /** Calls back when the worker opens another stream. Returns a function that unsubscribes. */
  onReplaced(worker: WorkerOnStream, callback: () => void): () => void;
  release(taken: readonly PartitionJobs[]): void;
  onHold(queue: QueueRef, callback: () => void): () => void;
  onLayoutChange(callback: () => void): () => void;
  layoutOf(queue: QueueRef, principal: Principal): QueueLayout;
}
