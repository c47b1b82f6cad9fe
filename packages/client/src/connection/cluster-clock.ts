import type { Clock } from "@stratalog/base";
import type { GetMetadataResponse } from "@stratalog/protocol";
import type { ClientEnvironment } from "../ports/environment.ts";
import type { Connection } from "../ports/transport.ts";
import type { Scope } from "../runtime/scope.ts";
import { allows, ClockOffset, type ClockSample, clockSample } from "./core/clock-offset.ts";

/** What the clock needs of its client. */
interface ClockOwner {
  readonly environment: ClientEnvironment;
  readonly scope: Scope;
  readonly cache: { brokerIds(): readonly number[] };
  broker(brokerId: number): Connection | undefined;
  refreshBrokers(): Promise<void>;
}

const ASK_TIMEOUT_MS = 2_000;
/** How long a vote waits for the other brokers once a majority has answered. */
const STRAGGLERS_MS = 100;
/** One broker with a wrong clock raises a doubt with each of its answers. */
const VOTE_INTERVAL_MS = 10_000;

/**
 * The time for a client's records: its own wall clock, or the brokers' where that is measurably off.
 * Every answer with metadata is a sample, so a client with a right clock makes no call for this.
 */
export class ClusterClock {
  readonly #owner: ClockOwner;
  readonly #clock: Clock;
  readonly #offset = new ClockOffset();
  /** The program has chosen its timestamps, with the option `now`. */
  readonly #isChosen: boolean;
  #vote: Promise<void> | undefined;
  #votedMs = Number.NEGATIVE_INFINITY;

  constructor(owner: ClockOwner) {
    this.#owner = owner;
    this.#clock = owner.environment.clock;
    this.#isChosen = this.#clock.isSetOnPurpose === true;
  }

  /** Whether records may be stamped without waiting for `check`. */
  get isChecked(): boolean {
    return this.#isChosen || this.#offset.isChecked;
  }

  /** The latest timestamp. */
  get latestMs(): number {
    return this.#offset.latestMs;
  }

  /** What is added to the wall clock at present. */
  get offsetMs(): number {
    return this.#offset.offsetMs;
  }

  /** The present time as far as it is known, for anything but a record's timestamp. */
  nowMs(): number {
    return this.#clock.wallMs() + this.offsetMs;
  }

  /** The timestamp for a reading of the wall clock. No small correction makes timestamps go back. */
  stampOf(wallMs: number): number {
    return this.#offset.stampOf(wallMs);
  }

  /** Takes a writer's reading of both clocks. Only writers begin a vote, since only they need one. */
  observe(wallMs: number, monotonicMs: number): void {
    if (this.#isChosen) return;
    this.#noteJump(wallMs, monotonicMs);
    if (this.#offset.isDoubted && monotonicMs - this.#votedMs >= VOTE_INTERVAL_MS) {
      void this.#voting();
    }
  }

  /** Undefined if records may be stamped now. The promise never rejects, also without any answer. */
  check(): Promise<void> | undefined {
    if (this.#isChosen) return undefined;
    this.observe(this.#clock.wallMs(), this.#clock.monotonicMs());
    return this.isChecked ? undefined : this.#voting();
  }

  /** Takes an answer that has just arrived, and that was requested at the monotonic `askedMs`. */
  onMetadata(response: GetMetadataResponse, askedMs: number): void {
    if (this.#isChosen) return;
    this.#noteJump(this.#clock.wallMs(), this.#clock.monotonicMs());
    const sample = this.#sampleOf(response, askedMs);
    if (sample !== undefined) this.#offset.onSample(sample);
  }

  #noteJump(wallMs: number, monotonicMs: number): void {
    if (this.#offset.isSteady(wallMs, monotonicMs)) return;
    // A pause of the process between the two readings looks like a jump.
    const [wallAgainMs, againMs] = [this.#clock.wallMs(), this.#clock.monotonicMs()];
    if (!this.#offset.isSteady(wallAgainMs, againMs)) this.#offset.onJump(wallMs, monotonicMs);
  }

  #sampleOf({ timeMs }: GetMetadataResponse, askedMs: number): ClockSample | undefined {
    if (timeMs === undefined) return undefined;
    return clockSample(timeMs, this.#clock.wallMs(), this.#clock.monotonicMs() - askedMs);
  }

  #voting(): Promise<void> {
    this.#votedMs = this.#clock.monotonicMs();
    this.#vote ??= this.#askAll().finally(() => (this.#vote = undefined));
    return this.#vote;
  }

  async #askAll(): Promise<void> {
    const { cache, scope, environment } = this.#owner;
    if (cache.brokerIds().length === 0) {
      await this.#owner.refreshBrokers().catch(() => {
        // The write that waits for the time reports its own failure.
      });
      if (this.isChecked || cache.brokerIds().length === 0) return;
    }
    const brokerIds = cache.brokerIds();
    const [beforeMs, endVote] = [this.offsetMs, this.#offset.beginVote()];
    const samples: ClockSample[] = [];
    const majority = Promise.withResolvers<void>();
    const all = Promise.allSettled(
      brokerIds.map(async (brokerId) => {
        const sample = await this.#measure(brokerId);
        if (sample !== undefined && 2 * samples.push(sample) > brokerIds.length) majority.resolve();
      }),
    );
    await Promise.race([all, majority.promise]);
    if (samples.length < brokerIds.length) await scope.waitFor(all, STRAGGLERS_MS);
    endVote(samples, brokerIds.length);
    const { offsetMs } = this;
    if (offsetMs === beforeMs) return;
    environment.logger.info({ offsetMs }, "records are stamped by the brokers' clock");
  }

  async #measure(brokerId: number): Promise<ClockSample | undefined> {
    const ask = async (): Promise<ClockSample | undefined> => {
      const askedMs = this.#clock.monotonicMs();
      const limits = { timeoutMs: ASK_TIMEOUT_MS, signal: this.#owner.scope.signal };
      const connection = this.#owner.broker(brokerId);
      const response = await connection?.call("MetadataService", "getMetadata", {}, limits);
      return response && this.#sampleOf(response, askedMs);
    };
    const first = await ask();
    // The first call may have had to connect, which makes it too inexact for a correction.
    return first === undefined || allows(first, 0) ? first : await ask();
  }
}
