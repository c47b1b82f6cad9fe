import {
  type Bucket,
  isDamage,
  type LifeSign,
  SecondWriter,
  StoredLifeSign,
  type WriterStanding,
} from "@stratalog/archive";
import { type BrokerId, messageOf } from "@stratalog/base";
import type { MetadataImage } from "@stratalog/metadata";
import type { LocalBroker } from "../local-broker.ts";

const INTERVAL_MS = { min: 2_000, max: 10_000 };
const RETRY_MS = 2_000;
/** The least time that a sign allows for an election, besides two intervals. */
const ELECTION_MS_MIN = 5_000;
const ELECTION_ROUNDS = 3;
/** How long a stop waits for the store. */
const STOP_MS = 1_000;
const STARTS_MAX = 1_024;

export interface LifeSignsOptions {
  /** This start of the broker. */
  readonly incarnation: string;
  readonly electionMs: number;
}

/**
 * Keeps the sign of life. The controller's leader rewrites it, so that nothing takes over the
 * backup of a running cluster. Every broker reads it, to notice a second cluster with the same id.
 */
export class LifeSigns {
  readonly #local: Pick<LocalBroker, "brokerId" | "view" | "controller" | "steadyTime">;
  readonly #bucket: Bucket;
  readonly #options: LifeSignsOptions;
  readonly #stored: StoredLifeSign;
  readonly #secondWriter: SecondWriter;
  /** The starts of brokers that this one has seen in the metadata, oldest first. */
  readonly #starts = new Set<string>();
  readonly #stopWatching: () => void;
  #hasRead = false;
  #failure: string | undefined;
  #round: Promise<void> | undefined;
  #dueMs = -Infinity;
  #writeCount = 0;
  /** The controller's term in which this broker last tried to write. */
  #term: number | undefined;
  #isReported = false;

  constructor(
    local: Pick<LocalBroker, "brokerId" | "view" | "controller" | "steadyTime">,
    bucket: Bucket,
    options: LifeSignsOptions,
  ) {
    this.#local = local;
    this.#bucket = bucket;
    this.#options = options;
    this.#stored = new StoredLifeSign(bucket.store, bucket.clusterId, local.steadyTime.clock);
    this.#secondWriter = new SecondWriter(options.incarnation, (sign) => this.#standingOf(sign));
    this.#noteStarts(local.view.image);
    this.#stopWatching = local.view.onChange((image, previous) => {
      if (image.brokers !== previous.brokers) this.#noteStarts(image);
    });
  }

  /** Whether this broker has looked for a second writer, and found none. */
  get isSoleWriter(): boolean {
    return this.#hasRead && this.#secondWriter.verdict === "none";
  }

  get trouble(): string | undefined {
    const { verdict } = this.#secondWriter;
    const { store, clusterId } = this.#bucket;
    if (verdict === "none") return this.#failure;
    if (verdict === "suspected") {
      return `a broker that this cluster does not know has written to ${store.url} under its id, so uploads wait until it is clear whether that broker still runs`;
    }
    return (
      `a second cluster with the id ${clusterId} uses ${store.url}, so this one has stopped its ` +
      "uploads. One of the two runs on copied disks, or on the old machines after a move. Stop " +
      "that one for good. If the other still reports this a minute later, restart its brokers"
    );
  }

  /** For every second, once the store is claimed. Signs come at least as often as most uploads. */
  step(uploadIntervalMs: number): void {
    this.#report();
    const { clock } = this.#local.steadyTime;
    const term = this.#writingTerm;
    const isNewLeader = term !== undefined && term !== this.#term;
    if (this.#round !== undefined || (clock.monotonicMs() < this.#dueMs && !isNewLeader)) return;
    const intervalMs = Math.min(Math.max(uploadIntervalMs, INTERVAL_MS.min), INTERVAL_MS.max);
    const beganMs = clock.monotonicMs();
    this.#term = term;
    this.#round = this.#readAndWrite(intervalMs)
      .then(
        () => (this.#failure = undefined),
        (error: unknown) => (this.#failure = `the sign of life fails: ${messageOf(error)}`),
      )
      .then((failure) => {
        const isSettled = failure === undefined && this.#secondWriter.verdict !== "suspected";
        this.#dueMs = beganMs + (isSettled ? intervalMs : RETRY_MS);
        this.#round = undefined;
      });
  }

  /** The last broker to stop says so, which spares a take-over its wait. Never rejects. */
  async stop(): Promise<void> {
    this.#stopWatching();
    const { brokerId, view, steadyTime } = this.#local;
    const others = [...view.image.brokers.values()].filter((one) => one.brokerId !== brokerId);
    if (!this.#mayWrite || !others.every(({ isFenced }) => isFenced)) return;
    const sayStopped = async (): Promise<void> => {
      await this.#round;
      await this.#read();
      if (this.isSoleWriter) await this.#write(0);
    };
    await new Promise<void>((resolve) => {
      const timer = steadyTime.timers.after(STOP_MS, resolve);
      const end = (): void => {
        timer.cancel();
        resolve();
      };
      sayStopped().then(end, end);
    });
  }

  async #read(): Promise<void> {
    const sign = await this.#stored.read().catch((error: unknown) => {
      // The next write replaces a damaged sign.
      if (!isDamage(error)) throw error;
      return undefined;
    });
    this.#secondWriter.noteRead(sign, this.#local.steadyTime.clock.monotonicMs());
    this.#hasRead = true;
  }

  async #readAndWrite(intervalMs: number): Promise<void> {
    await this.#read();
    // A broker that wrote before goes on, so that the second writer notices it too.
    const isEntitled = this.isSoleWriter || this.#secondWriter.hasWritten;
    if (this.#writingTerm === undefined || !isEntitled) return;
    const electionMs = Math.max(ELECTION_MS_MIN, ELECTION_ROUNDS * this.#options.electionMs);
    await this.#write(2 * intervalMs + electionMs);
  }

  #write(changesWithinMs: number): Promise<void> {
    this.#secondWriter.noteWrite();
    return this.#stored.write({
      brokerId: this.#local.brokerId,
      incarnation: this.#options.incarnation,
      number: ++this.#writeCount,
      changesWithinMs,
      isContested: this.#secondWriter.verdict === "found",
    });
  }

  /** The other brokers would take a writer that is not registered yet for a second one. */
  get #mayWrite(): boolean {
    const { brokerId, view } = this.#local;
    return (
      view.image.brokers.get(brokerId)?.incarnation === this.#options.incarnation &&
      this.#bucket.isIdentified
    );
  }

  get #writingTerm(): number | undefined {
    const { group } = this.#local.controller;
    return group?.isLeaderReady === true && this.#mayWrite ? group.term : undefined;
  }

  #standingOf({ brokerId, incarnation }: LifeSign): WriterStanding {
    // The cast is safe: an invalid id is not in the map.
    const registered = this.#local.view.image.brokers.get(brokerId as BrokerId);
    if (registered?.incarnation === incarnation) return "registered";
    return this.#starts.has(incarnation) ? "former" : "unknown";
  }

  #noteStarts({ brokers }: MetadataImage): void {
    for (const { incarnation } of brokers.values()) {
      this.#starts.delete(incarnation);
      this.#starts.add(incarnation);
    }
    for (const oldest of this.#starts) {
      if (this.#starts.size <= STARTS_MAX) break;
      this.#starts.delete(oldest);
    }
  }

  #report(): void {
    const isFound = this.#secondWriter.verdict === "found";
    if (isFound === this.#isReported) return;
    this.#isReported = isFound;
    const { logger } = this.#bucket.options;
    if (isFound) logger.error({ reason: this.trouble }, "the backup has a second writer");
    else logger.info({}, "the backup has no second writer any more");
  }
}
