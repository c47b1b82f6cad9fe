import { afterPeriod, type Logger, type Timer, type Timers } from "@stratalog/base";

/** Checks that must see the same write before it counts as stuck. */
const CHECKS = 4;
/**
 * Checks to skip after the first failed hand-over. The number doubles with each further failure.
 */
const PAUSE_CHECKS = 8;
const PAUSE_CHECKS_MAX = 256;
/** While nothing is written, the checks share wake-ups with the heartbeats of an idle host. */
const IDLE_CHECK_MS = 250;

/**
 * Hands leaderships over while the disk is stuck or full, so that the followers can continue on
 * their own disks. A hand-over may fail, and the leader accepts no proposals during it, so attempts
 * are separated by a growing pause.
 *
 * A stuck write is measured in checks, not milliseconds. A blocked event loop then does not look
 * like a stuck disk: it runs only one check when it resumes.
 */
export class DiskWatch {
  readonly #timers: Timers;
  readonly #logger: Logger;
  readonly #checkIntervalMs: number;
  readonly #currentBatch: () => number | undefined;
  readonly #isFull: () => boolean;
  readonly #handOver: (reason: "stuck" | "full") => Promise<{ readonly notTaken: number }>;
  #timer: Timer | undefined;
  /** The batch that was being written at the last check. */
  #batch: number | undefined;
  /** Successive checks that found the same batch. */
  #sameBatchChecks = 0;
  #isHandingOver = false;
  /** Checks that the next pause skips, and those left of the current one. */
  #nextPause = PAUSE_CHECKS;
  #pauseLeft = 0;

  constructor(options: {
    readonly timers: Timers;
    readonly logger: Logger;
    /** A log write that takes longer is stuck. */
    readonly stuckMs: number;
    /** Number of the batch that is being written or synced; undefined when the log is idle. */
    readonly currentBatch: () => number | undefined;
    /** Whether free space is below the reserve. */
    readonly isFull: () => boolean;
    /**
     * Asks brokers with room to take over; does nothing when there are none. Resolves with the
     * number of leaderships that no asked broker took.
     */
    readonly handOver: (reason: "stuck" | "full") => Promise<{ readonly notTaken: number }>;
  }) {
    this.#timers = options.timers;
    this.#logger = options.logger;
    this.#checkIntervalMs = Math.ceil(options.stuckMs / CHECKS);
    this.#currentBatch = options.currentBatch;
    this.#isFull = options.isFull;
    this.#handOver = options.handOver;
  }

  start(): void {
    const check = (): void => {
      this.#check();
      this.start();
    };
    const isIdle = this.#batch === undefined && !this.#isFull();
    this.#timer = isIdle
      ? afterPeriod(this.#timers, Math.min(IDLE_CHECK_MS, this.#checkIntervalMs), check)
      : this.#timers.after(this.#checkIntervalMs, check);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #check(): void {
    const batch = this.#currentBatch();
    const isSame = batch !== undefined && batch === this.#batch;
    this.#batch = batch;
    this.#sameBatchChecks = isSame ? this.#sameBatchChecks + 1 : 0;
    const isStuck = this.#sameBatchChecks >= CHECKS;
    if (!isStuck && !this.#isFull()) {
      this.#nextPause = PAUSE_CHECKS;
      this.#pauseLeft = 0;
      return;
    }
    if (this.#isHandingOver) return;
    if (this.#sameBatchChecks === CHECKS) {
      const forMs = this.#sameBatchChecks * this.#checkIntervalMs;
      this.#logger.error({ forMs }, "the disk does not answer: handing leaderships over");
    }
    if (this.#pauseLeft > 0) {
      this.#pauseLeft--;
      return;
    }
    this.#isHandingOver = true;
    this.#handOver(isStuck ? "stuck" : "full").then(
      ({ notTaken }) => this.#endHandOver(notTaken),
      (error: unknown) => {
        this.#endHandOver(1);
        this.#logger.warn({ error }, "leaderships could not be handed over");
      },
    );
  }

  #endHandOver(notTaken: number): void {
    this.#isHandingOver = false;
    if (notTaken === 0) return;
    this.#pauseLeft = this.#nextPause;
    this.#nextPause = Math.min(this.#nextPause * 2, PAUSE_CHECKS_MAX);
  }
}
