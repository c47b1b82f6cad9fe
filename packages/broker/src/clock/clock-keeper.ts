import {
  afterPeriod,
  type BrokerId,
  decodeJson,
  encodeJson,
  type KeyValueStore,
  type Logger,
  shape,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { clockReportShape, SAVED_CLOCK_KEY, savedClockShape } from "@stratalog/data-directory";
import { declareCall, jsonBody, type PeerHub } from "@stratalog/raft-host";
import type { WatchedClock } from "./watched-clock.ts";

const ROUND_MS = 10_000;
/** A peer's clock counts as in use until the next round's answer is overdue. */
const REPORT_VALID_MS = 2 * ROUND_MS;
const WARNING_MS_MIN = 5_000;

/** Asks for a broker's clock. With `isMutual` that broker asks back at once. */
const REPORT = declareCall({
  method: "clock.report",
  callers: "members",
  request: jsonBody(shape.object({ isMutual: shape.flag })),
  answer: jsonBody(clockReportShape),
});

interface ClockKeeperOptions {
  readonly clock: WatchedClock;
  readonly store: KeyValueStore;
  readonly hub: PeerHub;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Keeps a clock's history across restarts, and adds the clocks of the other brokers to it. */
export class ClockKeeper {
  readonly #options: ClockKeeperOptions;
  readonly #slowPeers = new Set<BrokerId>();
  /** Undefined until the first round. */
  #timer: Timer | undefined;
  /** A full disk holds writes back, and they must not pile up meanwhile. */
  #writeCount = 0;
  #isStopped = false;

  constructor(options: ClockKeeperOptions) {
    this.#options = options;
  }

  /** Call it before the peers connect, and before anything can expire. */
  async start(): Promise<void> {
    const { clock, hub, timers, logger } = this.#options;
    await this.#restore();
    clock.onJump = (movedMs) => {
      if (Math.abs(movedMs) >= WARNING_MS_MIN) {
        logger.warn({ movedMs }, "the system clock has jumped; data may expire later than usual");
      }
      void this.#save({ sync: true });
      // The jump may be noticed in the middle of other work with the peers.
      timers.endOfTurn(() => this.#askAll({ isMutual: true }));
    };
    REPORT.serve(hub.calls, ({ isMutual }, from) => {
      if (isMutual) void this.#ask(from);
      return clock.report();
    });
    // The end of a connection that is up first may get no answer, so the other makes it ask again.
    hub.listen({ onPeerUp: (peer) => void this.#ask(peer, { isMutual: true }) });
    this.#round({ sync: true });
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    const saved = this.#save({ sync: false });
    this.#isStopped = true;
    await saved;
  }

  /** Later rounds need no sync: a lost write only makes the downtime look longer. */
  #round(durability: { readonly sync: boolean }): void {
    const { timers } = this.#options;
    this.#timer = afterPeriod(timers, ROUND_MS, () => this.#round({ sync: false }));
    if (this.#writeCount === 0) void this.#save(durability);
    this.#askAll({ isMutual: false });
  }

  #askAll(request: { readonly isMutual: boolean }): void {
    for (const peer of this.#options.hub.peersUp().keys()) void this.#ask(peer, request);
  }

  async #ask(peer: BrokerId, request = { isMutual: false }): Promise<void> {
    if (this.#isStopped) return;
    const { clock, hub, logger } = this.#options;
    const askedMs = clock.monotonicMs();
    const report = await REPORT.ask(hub.calls, peer, request, { timeoutMs: ROUND_MS }).catch(
      (error: unknown) => {
        logger.debug({ peer, error }, "a broker did not report its clock");
      },
    );
    if (report === undefined) return;
    clock.countVote(peer, report.wallMs, askedMs);
    const behindMs = clock.hear(report, askedMs, REPORT_VALID_MS);
    if (behindMs < WARNING_MS_MIN) {
      this.#slowPeers.delete(peer);
    } else if (!this.#slowPeers.has(peer)) {
      this.#slowPeers.add(peer);
      const message = "another broker's clock is behind this one's; data expires by the slower one";
      logger.warn({ peer, behindMs }, message);
      await this.#save({ sync: true });
    }
  }

  async #restore(): Promise<void> {
    const { clock, store, logger } = this.#options;
    const bytes = await store.get(SAVED_CLOCK_KEY);
    if (bytes === undefined) return;
    const saved = decodeJson(bytes, savedClockShape);
    if (saved.ok) clock.restore(saved.value);
    else logger.warn({ reason: saved.reason }, "the clock's history is unreadable, and is ignored");
  }

  async #save(durability: { readonly sync: boolean }): Promise<void> {
    if (this.#isStopped) return;
    const { clock, store, logger } = this.#options;
    this.#writeCount++;
    try {
      const value = encodeJson(clock.save());
      await store.write([{ type: "put", key: SAVED_CLOCK_KEY, value }], durability);
    } catch (error) {
      logger.debug({ error }, "the clock's history was not saved");
    } finally {
      this.#writeCount--;
    }
  }
}
