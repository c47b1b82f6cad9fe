import { setMaxListeners } from "node:events";
import {
  type BrokerId,
  CodedError,
  type GroupNumber,
  type Logger,
  type Time,
} from "@stratalog/base";
import type { GroupDescriptor } from "@stratalog/log-store";
import type { CopyProgress } from "../hosting/incoming-copies.ts";
import { CopyAttempt } from "./copy-attempt.ts";
import type { ThrottleCause } from "./copy-budget.ts";
import { CopyPacer } from "./copy-pacer.ts";
import { LoadWatch } from "./load-watch.ts";
import { type CopySources, serveCopies } from "./serve-copies.ts";

export interface ReplicaCopiesOptions extends CopySources {
  readonly time: Time;
  readonly logger: Logger;
  /** Upper bound of all incoming copies together. */
  readonly limitBytesPerSecond: number;
}

/** A replica that has no log on this broker yet. Its topic is not an internal one. */
export interface CopyRequest {
  readonly descriptor: GroupDescriptor;
  /** The brokers to copy from, best first. Called repeatedly during the copy. */
  readonly sources: () => readonly BrokerId[];
  /** The operator's throttle for reads from a source, in bytes a second. Default: none. */
  readonly throttleOf?: (source: BrokerId) => number;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: CopyProgress) => void;
}

interface RunningCopy {
  readonly descriptor: GroupDescriptor;
  readonly abort: () => void;
  readonly ended: Promise<unknown>;
}

/** Copies replicas to this broker, and serves the copies of others. */
export class ReplicaCopies {
  /** Bytes of segments that were received and sent. */
  readonly bytes = { in: 0, out: 0 };
  readonly #options: ReplicaCopiesOptions;
  readonly #watch: LoadWatch;
  readonly #pacer: CopyPacer;
  readonly #attempts = new Set<RunningCopy>();
  #isStopped = false;

  constructor(options: ReplicaCopiesOptions) {
    this.#options = options;
    this.#watch = new LoadWatch(options.time, () => options.logs.stats());
    this.#pacer = new CopyPacer({ ...options, ownLoad: () => this.#watch.load() });
    const runningReplica: CopySources["runningReplica"] = (group) =>
      this.#isStopped ? undefined : options.runningReplica(group);
    const onSent = (sizeBytes: number): void => {
      this.bytes.out += sizeBytes;
    };
    serveCopies({ ...options, runningReplica }, { load: () => this.#watch.load(), onSent });
  }

  /** Time that incoming copies have waited for their budget. */
  get throttledMs(): Readonly<Record<ThrottleCause, number>> {
    return this.#pacer.budget.throttledMs;
  }

  /**
   * Copies a replica's log from other brokers. Resolves once the log is durable here and Raft can
   * replicate the small rest. A log too small to be worth copying is not created at all.
   *
   * Rejects with ABORTED, STORAGE_FULL, or BROKER_NOT_AVAILABLE when every source has failed. The
   * next call resumes the copy.
   */
  async copy(request: CopyRequest): Promise<void> {
    const { descriptor, signal } = request;
    const control = new AbortController();
    // Every pending peer call adds a listener, which may exceed Node's warning limit.
    setMaxListeners(0, control.signal);
    const abort = (): void =>
      control.abort(new CodedError("ABORTED", `the copy of group ${descriptor.group} was stopped`));
    if (signal.aborted || this.#isStopped) abort();
    control.signal.throwIfAborted();
    signal.addEventListener("abort", abort);
    const copying = this.#fill({ ...request, signal: control.signal });
    const attempt = { descriptor, abort, ended: Promise.allSettled([copying]) };
    this.#attempts.add(attempt);
    try {
      await copying;
    } finally {
      this.#attempts.delete(attempt);
      signal.removeEventListener("abort", abort);
      // Ends the calls that are still under way.
      abort();
    }
  }

  /** Stops the copies that are not wanted any more, and removes what they have written. */
  async discardExcept(
    isWanted: (group: GroupNumber, replicaEpoch: number) => boolean,
  ): Promise<void> {
    const { copies } = this.#options.logs;
    const isStray = (each: GroupDescriptor): boolean => !isWanted(each.group, each.replicaEpoch);
    await this.#abort(isStray);
    for (const descriptor of copies.list().filter(isStray)) {
      // A running copy for a newer replica of the group removes these files itself, and `discard`
      // would have to wait for that copy.
      const attempts = [...this.#attempts];
      if (attempts.some((attempt) => attempt.descriptor.group === descriptor.group)) continue;
      await copies.discard(descriptor);
    }
  }

  /** Stops all copies. What they have written stays for the next start. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#abort(() => true);
    this.#watch.stop();
  }

  async #abort(isChosen: (descriptor: GroupDescriptor) => boolean): Promise<void> {
    const chosen = [...this.#attempts].filter(({ descriptor }) => isChosen(descriptor));
    for (const { abort } of chosen) abort();
    await Promise.all(chosen.map(({ ended }) => ended));
  }

  async #fill(request: CopyRequest): Promise<void> {
    const { logs, calls, time, logger } = this.#options;
    const { descriptor } = request;
    const { group, topic, partition, replicaEpoch } = descriptor;
    // An earlier copy has finished: the replica has its log.
    if (logs.group(group)?.descriptor.replicaEpoch === replicaEpoch) return;
    const deps = {
      ...request,
      group,
      replicaEpoch,
      calls,
      clock: time.clock,
      pacer: this.#pacer,
      logger: logger.child({ topic, partition }),
      onWritten: (piece: Uint8Array) => {
        this.bytes.in += piece.length;
        // The peer link took this buffer from `memory` to receive the piece.
        this.#options.memory?.giveBack(piece);
      },
    };
    try {
      await logs.copies.fill(descriptor, (copy) => new CopyAttempt({ ...deps, copy }).run());
    } catch (error) {
      // On a full disk the copy cannot finish, and producers need the space that it takes.
      if (logs.stats().isDiskFull) await logs.copies.discard(descriptor);
      throw error;
    }
  }
}
