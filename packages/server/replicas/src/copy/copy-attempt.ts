import { type BrokerId, CodedError, encodeUtf8, type Logger } from "@stratalog/base";
import type { Extent, LogCopy } from "@stratalog/log-store";
import type { CopyProgress } from "../hosting/incoming-copies.ts";
import { snapshotKey } from "../hosting/open-partition.ts";
import { OFFER, type SourceOffer, STATE } from "./copy-calls.ts";
import type { CopyPacer } from "./copy-pacer.ts";
import { worstLoad } from "./load-watch.ts";
import { SourceClient, type SourceClientOptions } from "./source-client.ts";

/**
 * Copying ends when little is left: less than `REST_BYTES`, or less than the partition grows by in
 * `REST_SECONDS`. Raft then replicates the rest.
 */
const REST_BYTES = 1024 * 1024;
const REST_SECONDS = 0.5;
/**
 * Rounds without progress after which a source is given up. A source gets a second chance because,
 * asked again for a frame that arrived invalid, it checks that frame on its own disk.
 */
const FAILURES_MAX = 2;

export interface CopyAttemptOptions extends SourceClientOptions {
  readonly copy: LogCopy;
  readonly pacer: CopyPacer;
  readonly logger: Logger;
  sources(): readonly BrokerId[];
  /** The operator's throttle for reads from a source, in bytes a second. Default: none. */
  throttleOf?(source: BrokerId): number;
  onProgress(progress: CopyProgress): void;
  /** Called when a piece (the bytes of one read) is written, so that its memory can be reused. */
  onWritten(piece: Uint8Array): void;
}

interface Offer extends SourceOffer {
  readonly source: BrokerId;
}

/**
 * One attempt to copy a log from other brokers (the sources), in rounds. A round asks every source
 * for an offer: the byte ranges of its segments (extents) that the copy still lacks. It then pulls
 * the extents of one offer. Sources keep no state, so each round may use a different source.
 */
export class CopyAttempt {
  readonly #options: CopyAttemptOptions;
  readonly #client: SourceClient;
  readonly #failures = new Map<BrokerId, number>();
  #tombstonesRemovedBelow = 0;
  /**
   * Whether a compressed file has arrived invalid. Its segment is then fetched as frames, which
   * makes the source notice damage on its own disk, and keeps the frames before that damage.
   */
  #wantsFrames = false;
  #lastError: CodedError | undefined;

  constructor(options: CopyAttemptOptions) {
    this.#options = options;
    this.#client = new SourceClient(options);
  }

  /** Resolves once the copy has become the replica's log, or there was too little to copy. */
  async run(): Promise<void> {
    let offers = await this.#askForOffers();
    this.#client.load = worstLoad(offers.map(({ load }) => load));
    const unfollow = this.#options.pacer.follow(this.#client);
    try {
      while (await this.#round(offers)) offers = await this.#askForOffers();
      if (this.#options.copy.sizeBytes === 0) await this.#options.copy.discard();
      else await this.#adopt(offers);
    } finally {
      unfollow();
    }
  }

  /** The offers of all sources that answer. The leader is last, because it serves the clients. */
  async #askForOffers(): Promise<readonly Offer[]> {
    const fromIndex = this.#options.copy.nextIndex;
    const request = { fromIndex, ...(this.#wantsFrames && { asFrames: true }) };
    const ask = async (source: BrokerId): Promise<readonly Offer[]> => {
      if ((this.#failures.get(source) ?? 0) >= FAILURES_MAX) return [];
      try {
        return [{ source, ...(await this.#client.ask(source, OFFER, request)) }];
      } catch (error) {
        this.#blame(source, error, FAILURES_MAX);
        return [];
      }
    };
    const offers = (await Promise.all(this.#options.sources().map(ask))).flat();
    if (offers.length === 0) throw this.#noSource();
    const removed = offers.map((offer) => offer.tombstonesRemovedBelow);
    this.#tombstonesRemovedBelow = Math.max(this.#tombstonesRemovedBelow, ...removed);
    return offers.toSorted((a, b) => Number(a.isLeader) - Number(b.isLeader));
  }

  /** Returns false when the rest is left to Raft. */
  async #round(offers: readonly Offer[]): Promise<boolean> {
    const { copy } = this.#options;
    const trimmed = offers.reduce((a, b) => (b.origin.firstIndex > a.origin.firstIndex ? b : a));
    // If retention at any source has passed the end of the copy, the copy starts over at that
    // source's log start. The earlier records are deleted or archived, so no replica needs them.
    const isPassed = trimmed.origin.firstIndex > copy.nextIndex;
    if (isPassed) await copy.discard();
    const offer = offers.find((each) => this.#isWorthCopying(each));
    if (offer === undefined) return false;
    await copy.expect((isPassed ? trimmed : offer).leftBytes);
    this.#report();
    if (isPassed) await copy.begin(trimmed.origin);
    else await this.#pullOrBlame(offer);
    return true;
  }

  #isWorthCopying({ extents, leftBytes, isShortened }: Offer): boolean {
    // A log of several segments is copied however small it is. If Raft replicated it, the segments
    // would count as new, and their retention time would start over.
    const isFirst = this.#options.copy.sizeBytes === 0;
    if (isFirst && extents.length > 1) return true;
    // Raft would send the archived records too.
    if (isFirst && leftBytes > 0 && isShortened === true) return true;
    // Only a copy passes on that tombstones have expired.
    if (isFirst && leftBytes > 0 && this.#tombstonesRemovedBelow > 0) return true;
    // Raft would send each removed batch of a compacted segment as an entry.
    if (leftBytes > 0 && extents.some(({ generation }) => generation !== undefined)) return true;
    return leftBytes >= Math.max(REST_BYTES, this.#client.growthBytesPerSecond * REST_SECONDS);
  }

  async #pullOrBlame({ source, extents }: Offer): Promise<void> {
    const { copy, logger } = this.#options;
    const { nextIndex } = copy;
    this.#wantsFrames = false;
    try {
      await this.#pull(source, extents);
      if (copy.nextIndex > nextIndex) return;
      throw new CodedError("CORRUPT_BATCH", `broker ${source} offered no complete frame`);
    } catch (error) {
      // Any progress clears the source's earlier failures.
      const earlier = copy.nextIndex > nextIndex ? 0 : (this.#failures.get(source) ?? 0);
      const { code, message: problem } = this.#blame(source, error, earlier + 1);
      this.#wantsFrames = code === "CORRUPT_BATCH" && extents.some((each) => each.isCompressed);
      logger.warn({ source, problem }, "a copy was interrupted; its sources are asked again");
    }
  }

  /**
   * Requests several pieces at a time, but verifies and writes them in order. No write is still
   * running when this resolves or rejects.
   */
  async #pull(source: BrokerId, extents: readonly Extent[]): Promise<void> {
    const { copy, pacer, signal } = this.#options;
    const window: Promise<void>[] = [];
    let lastVerified: Promise<unknown> = Promise.resolve();
    let written = Promise.resolve();
    try {
      for (const extent of extents) {
        const sink = copy.receive(extent);
        for (let { position } = extent; position < extent.endPosition;) {
          while (window.length >= pacer.windowPieces) await window.shift();
          const maxBytes = Math.min(extent.endPosition - position, this.#client.pieceLimit.bytes);
          const throttle = this.#options.throttleOf?.(source) ?? Number.POSITIVE_INFINITY;
          const sizeBytes = await pacer.nextPiece(maxBytes, throttle, signal);
          const range = {
            baseIndex: extent.baseIndex,
            ...(extent.generation && { generation: extent.generation }),
            ...(extent.isCompressed && { isCompressed: true }),
            position,
            endPosition: position + sizeBytes,
          };
          const reading = Promise.all([this.#client.read(source, range), lastVerified]);
          const verified = reading.then(([piece]) => ({ piece, write: sink(piece) }));
          lastVerified = awaitedLater(verified);
          written = written.then(async () => {
            const { piece, write } = await verified;
            await write(pacer.budget.syncBytes);
            this.#options.onWritten(piece);
            this.#report();
          });
          window.push(awaitedLater(written));
          position = range.endPosition;
        }
      }
    } finally {
      await written;
    }
  }

  /**
   * Turns the copy into the replica's log. This needs the partition's state as of the last copied
   * entry, from a source that has applied that entry. The leader is asked first.
   */
  async #adopt(offers: readonly Offer[]): Promise<void> {
    const { copy, group, logger } = this.#options;
    const end = { index: copy.nextIndex - 1, nextOffset: copy.nextOffset };
    for (const { source } of offers.toReversed()) {
      const state = await this.#client
        .ask(source, STATE, end)
        .catch((error: unknown) => void this.#blame(source, error, FAILURES_MAX));
      if (state === undefined) continue;
      const value = encodeUtf8(state.snapshot);
      await copy.adopt({
        ...state,
        tombstonesRemovedBelow: this.#tombstonesRemovedBelow,
        alongWith: [{ type: "put", key: snapshotKey(group), value }],
      });
      this.#options.onProgress({ copiedBytes: copy.sizeBytes, totalBytes: copy.sizeBytes });
      logger.info({ ...end, sizeBytes: copy.sizeBytes }, "copied a replica's segments");
      return;
    }
    throw this.#noSource();
  }

  #report(): void {
    const { receivedBytes, leftBytes } = this.#options.copy;
    this.#options.onProgress({ copiedBytes: receivedBytes, totalBytes: receivedBytes + leftBytes });
  }

  /** Sets a source's count of failures. Rethrows an error that another source would not avoid. */
  #blame(source: BrokerId, error: unknown, failures: number): CodedError {
    const { signal, copy } = this.#options;
    signal.throwIfAborted();
    if (!CodedError.is(error) || error.code === "STORAGE_FULL" || copy.hasFailed) throw error;
    this.#failures.set(source, failures);
    this.#lastError = error;
    return error;
  }

  #noSource(): CodedError {
    const cause = this.#lastError;
    const why = cause?.message ?? "no other broker has a replica";
    const message = `no source for the copy of group ${this.#options.group}: ${why}`;
    return new CodedError("BROKER_NOT_AVAILABLE", message, { cause });
  }
}

/** Keeps a rejection from counting as unhandled while earlier pieces are still being written. */
function awaitedLater<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}
