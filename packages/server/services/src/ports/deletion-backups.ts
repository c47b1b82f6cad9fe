import type { TopicImage } from "@stratalog/metadata";
import type { Call } from "../call.ts";

/** A topic that is about to be deleted, or only the first records of one of its partitions. */
export interface PendingDeletion {
  readonly topic: string;
  readonly records?: { readonly partition: number; readonly before: number };
  /** How much of the call's timeout the same request has spent on other deletions. */
  readonly spentMs?: number;
}

export interface DeletionBackups {
  /**
   * Uploads what a restore would need, within a part of the call's timeout, and logs what the backup
   * still lacks. Resolves with the time that it took. Rejects only if the call was cancelled.
   */
  backUp(deletion: PendingDeletion, call: Omit<Call, "principal">): Promise<number>;
  /** `dueMs` is when the topic's backup must go, because it has records of an unfinished erasure. */
  debtOf(topic: TopicImage, timeoutMs: number): Promise<{ readonly dueMs: number | undefined }>;
}
