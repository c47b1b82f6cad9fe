import { type GroupNumber, type Logger, messageOf, sleep, type Timers } from "@stratalog/base";
import type { GroupDescriptor } from "@stratalog/log-store";
import { descriptorOf, nameOf, type WantedReplica } from "./replica-plan.ts";

/** How far the copy for a new replica is. */
export interface CopyProgress {
  readonly copiedBytes: number;
  readonly totalBytes: number;
}

/** Fills the log of a new replica from other brokers. */
export interface LogCopier {
  /** Resolves when Raft can replicate the small rest. A call after a failure resumes the copy. */
  copy(
    replica: WantedReplica,
    options: {
      readonly signal: AbortSignal;
      readonly onProgress: (progress: CopyProgress) => void;
    },
  ): Promise<void>;
  /** Removes what unfinished copies left, unless their replica is still wanted. */
  discardExcept(isWanted: (group: GroupNumber, replicaEpoch: number) => boolean): Promise<void>;
}

/** The copy for one new replica. */
interface IncomingCopy {
  readonly replica: WantedReplica;
  readonly abort: AbortController;
  progress: CopyProgress;
  /** Why the last attempt failed. Cleared when a later attempt makes progress. */
  failure: string | undefined;
  isDone: boolean;
  ended?: Promise<void>;
}

interface IncomingCopiesOptions {
  /** Without a copier, Raft replicates the whole log to a new replica. */
  readonly copier?: LogCopier;
  /** Removes what an earlier replica of the group stored outside its log. */
  forgetState(replica: GroupDescriptor): Promise<void>;
  /** Called when a copy is done, so that its replica can open. */
  onDone(): void;
  readonly timers: Timers;
  readonly logger: Logger;
}

const RETRY_MS = 1_000;
/** A first failure is usual: the sources may learn of the new replica a moment after this broker. */
const FIRST_RETRY_MS = 100;

/**
 * Copies the logs of this broker's new replicas from other brokers. Copies take up to hours, so
 * they run beside the opening and closing of other replicas.
 */
export class IncomingCopies {
  readonly #options: IncomingCopiesOptions;
  readonly #copies = new Map<GroupNumber, IncomingCopy>();

  constructor(options: IncomingCopiesOptions) {
    this.#options = options;
  }

  /** The copies of replicas that are not open yet. */
  get all(): ReadonlyMap<GroupNumber, Readonly<IncomingCopy>> {
    return this.#copies;
  }

  /** Starts the copy for a replica unless it has started already. Returns whether it is done. */
  ensure(replica: WantedReplica): boolean {
    const { group } = replica.partition;
    const known = this.#copies.get(group);
    if (known !== undefined) return known.isDone;
    const copy: IncomingCopy = {
      replica,
      abort: new AbortController(),
      progress: { copiedBytes: 0, totalBytes: 0 },
      failure: undefined,
      isDone: false,
    };
    this.#copies.set(group, copy);
    copy.ended = this.#run(copy);
    return false;
  }

  /** Forgets the copy of a replica that has opened. */
  forget(group: GroupNumber): void {
    this.#copies.delete(group);
  }

  /** Aborts the copies that `isWanted` rejects, and resolves when they write no more. */
  async retain(isWanted: (group: GroupNumber, replicaEpoch: number) => boolean): Promise<void> {
    for (const [group, { replica, abort, ended }] of this.#copies) {
      if (isWanted(group, replica.self.replicaEpoch)) continue;
      abort.abort();
      await ended;
      this.#copies.delete(group);
    }
  }

  async #run(copy: IncomingCopy): Promise<void> {
    const { copier, timers, logger } = this.#options;
    const { signal } = copy.abort;
    const place = { group: copy.replica.partition.group, name: nameOf(copy.replica) };
    const onProgress = (progress: CopyProgress): void => {
      if (progress.copiedBytes > copy.progress.copiedBytes) copy.failure = undefined;
      copy.progress = progress;
    };
    logger.info({ ...place, step: "copying" }, `copying ${place.name} to this broker`);
    for (let attempt = 0; !copy.isDone; attempt++) {
      try {
        if (attempt > 0) await sleep(timers, attempt === 1 ? FIRST_RETRY_MS : RETRY_MS, signal);
        await this.#options.forgetState(descriptorOf(copy.replica));
        // A group coordinator's replica needs no copy: Raft sends it a snapshot of the state.
        const hasRecords = copy.replica.topic.kind === "clients";
        if (hasRecords) await copier?.copy(copy.replica, { signal, onProgress });
        copy.isDone = true;
      } catch (error) {
        if (signal.aborted) return;
        if (attempt === 0) continue;
        if (copy.failure === undefined) logger.warn({ ...place, error }, "a copy failed; retrying");
        copy.failure = messageOf(error);
      }
    }
    copy.failure = undefined;
    logger.info({ ...place, ...copy.progress, step: "copied" }, `copied ${place.name}`);
    this.#options.onDone();
  }
}
