import { type BrokerId, type Clock, CodedError } from "@stratalog/base";
import type { SegmentRange } from "@stratalog/log-store";
import type { Calls, PeerCall } from "@stratalog/raft-host";
import { type AskingReplica, LOAD, READ } from "./copy-calls.ts";
import type { SourceLoad } from "./copy-pacer.ts";
import type { Load } from "./load-watch.ts";
import { PieceLimit } from "./piece-limit.ts";

/** Generous, because a source may have to read a segment's index before it answers. */
const ASK_TIMEOUT_MS = 5_000;
/** For a read and those in flight before it. `PieceLimit` keeps them well within that time. */
const READ_TIMEOUT_MS = 30_000;
/** `growthBytesPerSecond` is a moving average over about this long. */
const GROWTH_MS = 1_000;

export interface SourceClientOptions extends AskingReplica {
  readonly calls: Calls;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Calls the brokers that one replica is copied from (its sources), and polls the load of the source
 * that it last read from.
 */
export class SourceClient implements SourceLoad {
  load: Load = "busy";
  growthBytesPerSecond = 0;
  readonly pieceLimit = new PieceLimit();
  readonly #options: SourceClientOptions;
  #current: BrokerId | undefined;
  #isRefreshing = false;
  #last:
    | { readonly source: BrokerId; readonly sizeBytes: number; readonly atMs: number }
    | undefined;

  constructor(options: SourceClientOptions) {
    this.#options = options;
  }

  /** Rejects with a CodedError. */
  ask<Request extends object, Answer>(
    source: BrokerId,
    call: PeerCall<AskingReplica & Request, Answer>,
    request: Request,
  ): Promise<Answer> {
    const { calls, group, replicaEpoch, signal } = this.#options;
    const options = { timeoutMs: ASK_TIMEOUT_MS, signal };
    return call.ask(calls, source, { group, replicaEpoch, ...request }, options);
  }

  /** Rejects with a CodedError. */
  async read(source: BrokerId, range: SegmentRange): Promise<Uint8Array> {
    const { calls, clock, group, replicaEpoch, signal } = this.#options;
    this.#current = source;
    const sizeBytes = range.endPosition - range.position;
    const startMs = clock.monotonicMs();
    const options = { timeoutMs: READ_TIMEOUT_MS, signal };
    const piece = await READ.ask(calls, source, { group, replicaEpoch, ...range }, options).finally(
      () => this.pieceLimit.ended(sizeBytes, clock.monotonicMs() - startMs),
    );
    if (piece.length === sizeBytes) return piece;
    throw new CodedError("CORRUPT_BATCH", `broker ${source} sent a piece of another size`);
  }

  /** Updates `load` and `growthBytesPerSecond` in the background. */
  refresh(): void {
    const source = this.#current;
    if (source === undefined || this.#isRefreshing) return;
    this.#isRefreshing = true;
    void this.ask(source, LOAD, {})
      .then(({ load, sizeBytes }) => {
        this.load = load;
        this.#measureGrowth(source, sizeBytes);
      })
      // Ignored: reads from this source will fail too, and then the copy changes its source.
      .catch(() => {})
      .finally(() => {
        this.#isRefreshing = false;
      });
  }

  #measureGrowth(source: BrokerId, sizeBytes: number): void {
    const last = this.#last;
    const atMs = this.#options.clock.monotonicMs();
    this.#last = { source, sizeBytes, atMs };
    // An interval in which retention made the log smaller tells nothing.
    if (last?.source !== source || sizeBytes < last.sizeBytes || atMs === last.atMs) return;
    const elapsedMs = atMs - last.atMs;
    const growth = ((sizeBytes - last.sizeBytes) / elapsedMs) * 1_000;
    const weight = Math.min(1, elapsedMs / GROWTH_MS);
    this.growthBytesPerSecond += (growth - this.growthBytesPerSecond) * weight;
  }
}
