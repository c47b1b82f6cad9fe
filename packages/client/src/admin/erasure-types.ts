import type { Written } from "../core/written.ts";

/**
 * The erasures to confirm: the result of a `delete` or `updateStreams` with `erase`, or a list of
 * them. Their JSON works too, parsed or as a string, and so does the place of an erasure mark.
 */
export type WrittenErasure =
  Written | { readonly marks: readonly Written[] } | readonly WrittenErasure[];

/** The result of `describeErasure`. */
export interface ErasureDescription {
  /**
   * True if no broker's disk, no snapshot of the stream and no current object of the archive has
   * the erased events, or the results of their jobs. It is false while a broker is down, even if it
   * was true before.
   */
  readonly isErased: boolean;
  /** What is missing. The list is empty exactly when `isErased` is true. */
  readonly waitsFor: readonly ErasureObstacle[];
}

/** A place that may still have erased events. As a string, it is its message. */
export interface ErasureObstacle {
  /**
   * "broker" is one that does not answer, "replica" one that has not erased yet, "files" are other
   * files of the partition on a broker, "archive" is the object store, "results" are those of a
   * queue on the topic, and "snapshots" is a snapshot topic that the erasure has missed.
   */
  readonly kind: "broker" | "replica" | "files" | "archive" | "results" | "snapshots";
  /** The stream's topic, or that of its snapshots. */
  readonly topic: string;
  /** The partition of that topic. */
  readonly partition: number;
  /** The broker concerned, if there is one. */
  readonly brokerId: number | undefined;
  /** The reason in words, such as "bank/0: broker 3 cannot confirm: it is down". */
  readonly message: string;
  /** Returns `message`. */
  toString(): string;
}
