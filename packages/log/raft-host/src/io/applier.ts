import { assert, CodedError } from "@stratalog/base";
import type { StorageApplyMessage } from "raft-ts";
import { membershipAfter } from "../core/membership-codec.ts";
import type { Frame } from "../ports/frame.ts";
import type { Membership } from "../ports/membership.ts";
import type { GroupListener } from "../ports/raft-group.ts";
import { refuseLost } from "./entry-framer.ts";
import type { GroupFailure } from "./group-failure.ts";
import type { GroupStorage } from "./group-storage.ts";

export interface ApplierOptions {
  readonly listener: GroupListener;
  readonly storage: Pick<GroupStorage, "frameOf">;
  readonly delivery: Delivery;
  readonly members: { readonly current: Membership };
  /** Makes the membership of a configuration entry effective. */
  readonly onMembership: (membership: Membership) => void;
  readonly onDelivered: (frame: Frame) => void;
}

/**
 * Delivers committed entries to a group's listener, in order and each once. Applies membership
 * changes at their place among them.
 */
export class Applier {
  readonly #options: ApplierOptions;

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  /** Applies the entries. If the listener cannot read one, returns why this replica must stop. */
  apply(message: StorageApplyMessage): GroupFailure | undefined {
    try {
      this.#apply(message);
      return undefined;
    } catch (error) {
      const code = CodedError.is(error) ? error.code : undefined;
      if (code !== "UNSUPPORTED_VERSION" && code !== "STORAGE_DAMAGED") throw error;
      return { reason: String(error), isDamaged: code === "STORAGE_DAMAGED" };
    }
  }

  #apply({ entries }: StorageApplyMessage): void {
    const { listener, storage, delivery, members } = this.#options;
    let frames: Frame[] = [];
    const deliverFrames = (): void => {
      const committed = frames;
      frames = [];
      if (committed.length > 0) listener.onCommitted(committed);
    };
    for (const entry of entries) {
      // The listener already has the entries up to `delivery.index`.
      if (entry.index > delivery.index) {
        const frame = storage.frameOf(entry);
        refuseLost(frame);
        delivery.take(frame);
        this.#options.onDelivered(frame);
        frames.push(frame);
      }
      if (entry.type !== "conf-change") continue;
      // After a restart, a snapshot or a log copy, the membership may be newer than the entry.
      if (entry.index <= members.current.index) continue;
      // A new member may need a snapshot at once: the listener must have all frames up to here.
      deliverFrames();
      this.#options.onMembership(membershipAfter(entry));
    }
    deliverFrames();
  }
}

/**
 * How far one group's committed frames were delivered to its listener.
 *
 * Invariant: frames are delivered in order, without a gap and each once; `index` ≤ commit.
 */
export class Delivery {
  #index: number;
  #nextOffset = 0;
  #term = 0;

  constructor(appliedIndex: number) {
    this.#index = appliedIndex;
  }

  /** Index of the last delivered frame. */
  get index(): number {
    return this.#index;
  }

  /** Offset after the last delivered frame; 0 before the first delivery of this run. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  /** Term of the last delivered frame; 0 before the first delivery of this run. */
  get term(): number {
    return this.#term;
  }

  /** Records that a frame is delivered. */
  take(frame: Frame): void {
    assert(
      frame.index === this.#index + 1,
      () => `frame ${frame.index} delivered after ${this.#index}`,
    );
    this.#index = frame.index;
    this.#nextOffset = frame.baseOffset + frame.span;
    this.#term = frame.term;
  }

  /** A snapshot replaces every frame up to its index. An older snapshot changes nothing. */
  jump(snapshot: {
    readonly index: number;
    readonly term: number;
    readonly nextOffset: number;
  }): void {
    if (snapshot.index <= this.#index) return;
    this.#index = snapshot.index;
    this.#nextOffset = snapshot.nextOffset;
    this.#term = snapshot.term;
  }
}
