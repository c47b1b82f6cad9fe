import type { Clock } from "@stratalog/base";
import { listAll, type ObjectStore } from "@stratalog/object-store";
import {
  type LifeSign,
  lifeSignName,
  lifeSignsPrefix,
  SIGNS_PER_OBJECT,
  slotOfLifeSign,
  storedSignShape,
} from "../core/life-sign.ts";
import { sealJson, unsealJson } from "../core/sealed-json.ts";
import { readTwice } from "./read-twice.ts";
import { removeObjects } from "./remove-objects.ts";

/** After a longer pause, the object last read may be a deleted one that a late write has put back. */
const SLOT_KNOWN_MS = 45_000;

/**
 * A cluster's sign of life in the store. It moves through numbered objects, because some stores
 * limit the versions of one object. The object with the highest number, or slot, is current.
 */
export class StoredLifeSign {
  readonly #store: ObjectStore;
  readonly #clusterId: string;
  readonly #clock: Clock;
  #slot = 0;
  /** How many signs the object in that slot has held, from all brokers together. */
  #version = 0;
  #foundMs = -Infinity;

  constructor(store: ObjectStore, clusterId: string, clock: Clock) {
    this.#store = store;
    this.#clusterId = clusterId;
    this.#clock = clock;
  }

  /** Resolves with undefined if there is no sign, and rejects with STORAGE_DAMAGED. */
  read(): Promise<LifeSign | undefined> {
    return readTwice(async () => {
      const beganMs = this.#clock.monotonicMs();
      const isKnown = beganMs < this.#foundMs + SLOT_KNOWN_MS;
      const newest =
        (isKnown ? await this.#newestFrom(this.#slot) : undefined) ??
        (await this.#newestFrom(await this.#listedSlot()));
      if (newest === undefined) {
        [this.#slot, this.#version] = [0, 0];
        return undefined;
      }
      // A damaged object counts as full, because its versions are unknown.
      [this.#slot, this.#version, this.#foundMs] = [newest.slot, SIGNS_PER_OBJECT, beganMs];
      const { version, sign } = unsealJson(
        this.#nameOf(newest.slot),
        newest.bytes,
        storedSignShape,
      );
      this.#version = version;
      return sign;
    });
  }

  /** Replaces the sign that `read` has just found. */
  async write(sign: LifeSign): Promise<void> {
    const isFull = this.#version >= SIGNS_PER_OBJECT;
    const [slot, version] = isFull ? [this.#slot + 1, 1] : [this.#slot, this.#version + 1];
    await this.#store.put(this.#nameOf(slot), [sealJson({ version, sign })]);
    // A slow or refused deletion must not hold up the next sign. The next slot repeats it.
    if (isFull) this.#removeBelow(slot - 1).catch(() => {});
  }

  /** Listings may lag, so the last but one object stays, and leads readers to its successor. */
  async #newestFrom(first: number) {
    let newest: { readonly slot: number; readonly bytes: Uint8Array } | undefined;
    for (let slot = first; ; slot++) {
      const bytes = await this.#store.get(this.#nameOf(slot));
      if (bytes === undefined) return newest;
      newest = { slot, bytes };
    }
  }

  async #listedSlot(): Promise<number> {
    let slot = 0;
    for await (const { name } of listAll(this.#store, lifeSignsPrefix(this.#clusterId))) {
      slot = slotOfLifeSign(name) ?? slot;
    }
    return slot;
  }

  #removeBelow(slot: number): Promise<void> {
    const { signal } = new AbortController();
    const prefix = lifeSignsPrefix(this.#clusterId);
    const isOlder = ({ name }: { name: string }) => (slotOfLifeSign(name) ?? Infinity) < slot;
    return removeObjects(this.#store, signal, prefix, isOlder);
  }

  #nameOf(slot: number): string {
    return lifeSignName(this.#clusterId, slot);
  }
}
