import { isDamage, isSameSign, type LifeSign, StoredLifeSign } from "@stratalog/archive";
import { type Clock, CodedError, messageOf, sleep, type Timers } from "@stratalog/base";
import type { ObjectStore } from "@stratalog/object-store";
import { metadataBackups, readableMetadata } from "./stored-metadata.ts";

const POLL_MS = 1_000;

/** A cluster's take-over of the objects under its earlier ids. */
export interface TakeOver {
  /** The cluster that takes over, if it has an id yet. */
  readonly clusterId?: string | undefined;
  readonly earlierIds: readonly string[];
  readonly signal?: AbortSignal | undefined;
  /** Called every second while the check waits. */
  readonly onWait?: ((waitedMs: number, totalMs: number) => void) | undefined;
}

interface Reading {
  readonly stored: StoredLifeSign;
  readonly sign: LifeSign | undefined;
  readonly sinceMs: number;
}

/**
 * Refuses to take over objects that a running cluster needs. It only reads the store, and compares
 * no clocks: a cluster runs if its sign of life changes within the time that the sign states.
 */
export class TakeOverCheck {
  readonly #store: ObjectStore;
  readonly #time: { readonly clock: Clock; readonly timers: Timers };
  /** Kept between checks, so that the one after a dry run need not wait again. */
  readonly #readings = new Map<string, Reading>();

  constructor(store: ObjectStore, time: { readonly clock: Clock; readonly timers: Timers }) {
    this.#store = store;
    this.#time = time;
  }

  /** Rejects with INVALID_REQUEST, or as the store and the signal do. */
  async run({ clusterId, earlierIds, signal, onWait }: TakeOver): Promise<void> {
    const { clock, timers } = this.#time;
    const ids = [...earlierIds, ...(await this.#heirsOf(earlierIds, clusterId))];
    const first = new Map<string, Reading>();
    const beganMs = clock.monotonicMs();
    for (;;) {
      const nowMs = clock.monotonicMs();
      let endMs = nowMs;
      for (const id of ids) {
        const reading = await this.#read(id);
        const { sign, sinceMs } = first.getOrInsert(id, reading);
        if (!isSameSign(sign, reading.sign)) throw this.#refusal(id, earlierIds);
        if (sign !== undefined && sign.changesWithinMs > 0)
          endMs = Math.max(endMs, sinceMs + sign.changesWithinMs);
      }
      if (endMs === nowMs) return;
      onWait?.(nowMs - beganMs, endMs - beganMs);
      await sleep(timers, Math.min(POLL_MS, Math.ceil(endMs - nowMs)), signal);
    }
  }

  async #read(id: string): Promise<Reading> {
    const known = this.#readings.get(id);
    const stored = known?.stored ?? new StoredLifeSign(this.#store, id, this.#time.clock);
    const sign = await stored.read().catch((error: unknown) => {
      if (!isDamage(error)) throw error;
      const message = `${messageOf(error)}. So nothing shows whether cluster ${id} runs. If the cluster is gone for good, delete the object and repeat the command`;
      throw new CodedError("INVALID_REQUEST", message, { cause: error });
    });
    if (known !== undefined && isSameSign(known.sign, sign)) return known;
    const reading = { stored, sign, sinceMs: this.#time.clock.monotonicMs() };
    this.#readings.set(id, reading);
    return reading;
  }

  /** The other clusters that have taken one of these ids over, and so keep records under it. */
  async #heirsOf(ids: readonly string[], own: string | undefined): Promise<readonly string[]> {
    const heirs: string[] = [];
    for (const [id, backups] of await metadataBackups(this.#store)) {
      if (id === own || ids.includes(id)) continue;
      const { earlier = [] } = (await readableMetadata(this.#store, backups))?.archive ?? {};
      if (earlier.some((one) => one.isTakenOver && ids.includes(one.clusterId))) heirs.push(id);
    }
    return heirs;
  }

  #refusal(id: string, earlierIds: readonly string[]): CodedError {
    const which = earlierIds.includes(id) ? "" : ", which has taken over the same backup,";
    return new CodedError(
      "INVALID_REQUEST",
      `cluster ${id}${which} is running: it has just written to ${this.#store.url}. A take-over ` +
        "would destroy its backup, so nothing was changed. To practice, use `strata cluster " +
        "restore` without a take-over. To replace that cluster, stop all its brokers for good " +
        "and repeat the command",
    );
  }
}
