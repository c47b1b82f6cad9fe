import { OPENED_BLOCK_BYTES_MAX } from "@stratalog/record-batch";
import type { BufferShare } from "./record-run.ts";

/** A message that changes how much the broker may send. */
export interface CreditChange {
  readonly bytes: number;
  readonly subscriptions: readonly { readonly subscription: number; readonly bytes: number }[];
}

/**
 * How partitions share a buffer: with no limits of their own, "paced" by how fast each is read, or
 * in "even" parts for a reader that may have to wait for any one of them.
 */
export type Sharing = "none" | "paced" | "even";

/** A share has at least this part of the buffer, because smaller reads are inefficient. */
const SHARE_MIN = 1 / 64;
/** Shares stop making room for their readers' needs once this part of the buffer is held. */
const CROWDED = 3 / 4;
const BLOCK_READER_BYTES_MIN = 4 * OPENED_BLOCK_BYTES_MAX;
const SUBSCRIPTIONS_PER_MESSAGE = 10_000;

/** One subscription's part of a fetch buffer. Only that buffer changes its fields. */
export class Share implements BufferShare {
  readonly subscription: number;
  readonly #onChanged: (share: Share, releasedBytes: number) => void;
  /** What the broker may still send. */
  creditBytes = 0;
  /** What has arrived, and is not released. */
  heldBytes = 0;
  /** The part of that which handlers are working on. */
  inUseBytes = 0;
  wantedBytes = 0;
  /** What was released since the last tick, and between the two ticks before. */
  readBytes = 0;
  earlierReadBytes = 0;
  /** Whether the subscription has credit of its own, and has not ended. */
  isLimited = false;
  /** Whether the broker may send it blocks, one of which can exceed its credit. */
  readsBlocks = false;

  constructor(subscription: number, onChanged: (share: Share, releasedBytes: number) => void) {
    this.subscription = subscription;
    this.#onChanged = onChanged;
  }

  release(sizeBytes: number, wasInUse = false): void {
    if (wasInUse) this.inUseBytes -= sizeBytes;
    this.#onChanged(this, sizeBytes);
  }

  use(sizeBytes: number): void {
    this.inUseBytes += sizeBytes;
    this.#onChanged(this, 0);
  }

  want(sizeBytes: number): void {
    this.wantedBytes = sizeBytes;
    this.#onChanged(this, 0);
  }
}

/**
 * The bytes of one stream that may be in flight or unread. The broker sends only what it has credit
 * for. Credit returns a quarter of the buffer at a time, so that a fast reader never waits.
 *
 * In a paced buffer, each subscription also has a limit of its own, so that a slow partition
 * leaves room for the others. Half of the buffer is divided evenly. A partition that is read
 * quickly may exceed its part: it may hold what it reads in one tick, which it will free soon.
 * Unless the buffer is crowded, the limit also gives way to what the reader needs: it leaves out
 * the records that handlers are working on, and has room for a batch of the wanted size.
 *
 * In an even buffer, only the subscriptions' limits count, and the stream's credit returns at once.
 * A batch can exceed its limit, and such batches must not use up the credit of the awaited
 * partition. A block exceeds it far more often, so each share that reads blocks sets one aside.
 */
export class FetchBuffer {
  readonly #sizeBytes: number;
  readonly #sharing: Sharing;
  readonly #send: (change: CreditChange) => void;
  readonly #shares = new Map<number, Share>();
  #creditBytes: number;
  #heldBytes = 0;
  /** Released, and not yet granted again. */
  #freedBytes = 0;
  #blockReaderCount = 0;

  /** The caller grants the first `sizeBytes`. */
  constructor(sizeBytes: number, sharing: Sharing, send: (change: CreditChange) => void) {
    this.#sizeBytes = sizeBytes;
    this.#sharing = sharing;
    this.#send = send;
    this.#creditBytes = sizeBytes;
  }

  /** What has arrived, and is not released. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /**
   * Returns the shares of new subscriptions, with their first credit. That is 0 for no limit. Those
   * that want blocks read them if there is room.
   */
  add(subscriptions: readonly number[], wantsBlocks?: (at: number) => boolean): readonly Share[] {
    const shares = subscriptions.map((each) => new Share(each, this.#onChanged));
    for (const share of shares) this.#shares.set(share.subscription, share);
    for (const [at, share] of shares.entries()) {
      share.readsBlocks = this.#hasRoomForBlocks && wantsBlocks?.(at) === true;
      if (share.readsBlocks) this.#blockReaderCount++;
    }
    for (const share of this.#sharing === "none" ? [] : shares) {
      share.isLimited = true;
      share.creditBytes = this.#limitOf(share);
    }
    return shares;
  }

  /** Ends a subscription. What it has fetched stays in the buffer until that is released. */
  remove(subscription: number): void {
    const share = this.#shares.get(subscription);
    if (share !== undefined) share.isLimited = false;
    if (share?.readsBlocks === true) this.#blockReaderCount--;
    this.#shares.delete(subscription);
  }

  /** Counts the bytes of a push, and returns the share that they must be released to. */
  receive(subscription: number, sizeBytes: number): Share {
    const share = this.#shares.get(subscription) ?? new Share(subscription, this.#onChanged);
    this.#creditBytes -= sizeBytes;
    this.#heldBytes += sizeBytes;
    share.creditBytes -= sizeBytes;
    share.heldBytes += sizeBytes;
    if (this.#sharing === "even") {
      this.#freedBytes += sizeBytes;
      this.#onChanged(share, 0);
    }
    return share;
  }

  /** Whether the broker sends nothing more for a subscription until bytes are released. */
  isFull(subscription: number): boolean {
    const share = this.#shares.get(subscription);
    return this.#creditBytes <= 0 || (share?.isLimited === true && share.creditBytes <= 0);
  }

  /** Takes credit back from the subscriptions that have slowed down. To be called every second. */
  tick(): void {
    if (this.#sharing !== "paced") return;
    const changed: Share[] = [];
    for (const share of this.#shares.values()) {
      share.earlierReadBytes = share.readBytes;
      share.readBytes = 0;
      if (this.#usedBy(share) > this.#limitOf(share) || this.#isDue(share)) changed.push(share);
    }
    const isBlocked = this.#creditBytes <= 0 && this.#freedBytes > 0;
    if (isBlocked && changed.length === 0) this.#grant([]);
    while (changed.length > 0) this.#grant(changed.splice(0, SUBSCRIPTIONS_PER_MESSAGE));
  }

  readonly #onChanged = (share: Share, sizeBytes: number): void => {
    this.#heldBytes -= sizeBytes;
    share.heldBytes -= sizeBytes;
    share.readBytes += sizeBytes;
    if (this.#sharing !== "even") this.#freedBytes += sizeBytes;
    if (share.isLimited && this.#isDue(share)) this.#grant([share]);
    else if (4 * this.#freedBytes >= this.#sizeBytes) this.#grant([]);
  };

  #isDue(share: Share): boolean {
    return 2 * this.#usedBy(share) <= this.#limitOf(share);
  }

  get #isCrowded(): boolean {
    return this.#shares.size > 1 && this.#heldBytes > CROWDED * this.#sizeBytes;
  }

  /** Blocks would take smaller shares far beyond their limits, so the broker opens them for those. */
  get #hasRoomForBlocks(): boolean {
    const { size: count } = this.#shares;
    const parts = { none: 1, paced: Math.min(count, 1 / (2 * SHARE_MIN)), even: count };
    return this.#sizeBytes / parts[this.#sharing] >= BLOCK_READER_BYTES_MIN;
  }

  #usedBy({ creditBytes, heldBytes, inUseBytes }: Share): number {
    return creditBytes + heldBytes - (this.#isCrowded ? 0 : inUseBytes);
  }

  #limitOf({ readBytes, earlierReadBytes, wantedBytes }: Share): number {
    const { size: count } = this.#shares;
    if (this.#sharing === "even") {
      return Math.ceil((this.#sizeBytes - this.#blockReaderCount * OPENED_BLOCK_BYTES_MAX) / count);
    }
    const evenBytes = this.#sizeBytes * Math.max(SHARE_MIN, 1 / (2 * count));
    const mostBytes = count === 1 ? this.#sizeBytes : this.#sizeBytes / 2;
    // Credit is renewed when half of the limit is free, so a full batch needs twice its size.
    const neededBytes = Math.max(
      readBytes,
      earlierReadBytes,
      this.#isCrowded ? 0 : 2 * wantedBytes,
    );
    return Math.ceil(Math.min(mostBytes, Math.max(evenBytes, neededBytes)));
  }

  /** Brings the shares to their limits, and returns all freed bytes to the stream's credit. */
  #grant(shares: readonly Share[]): void {
    const subscriptions = shares.map((share) => {
      const bytes = this.#limitOf(share) - this.#usedBy(share);
      share.creditBytes += bytes;
      return { subscription: share.subscription, bytes };
    });
    const bytes = this.#freedBytes;
    this.#freedBytes = 0;
    this.#creditBytes += bytes;
    this.#send({ bytes, subscriptions });
  }
}
