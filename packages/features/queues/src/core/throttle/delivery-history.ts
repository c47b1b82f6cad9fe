import { firstWhere } from "@stratalog/base";
import type { VarintReader, VarintWriter } from "../varints.ts";

/** The longest period that a rate can have. */
const KEPT_MS = 86_400_000;
/** Merging makes a delivery look younger by at most this share of its age. */
const PRECISION = 1 / 64;
/** A merge leaves about 64 entries for each doubling of the age, which is under 1,500. */
const ENTRIES_MAX = 2_048;

interface Entry {
  readonly timeMs: number;
  /** The jobs of all earlier entries, including the forgotten ones. */
  readonly countBefore: number;
}

/**
 * The times of a queue's deliveries. The history covers a day regardless of the queue's rate, so a
 * changed rate also counts the jobs from before the change.
 */
export class DeliveryHistory {
  /** The oldest first. */
  #entries: Entry[] = [];
  #count = 0;

  static read(reader: VarintReader): DeliveryHistory {
    const history = new DeliveryHistory();
    history.#count = reader.number();
    history.#entries = reader.list(() => {
      return { timeMs: reader.number(), countBefore: reader.number() };
    });
    return history;
  }

  write(writer: VarintWriter): void {
    writer.number(this.#count).number(this.#entries.length);
    for (const { timeMs, countBefore } of this.#entries) writer.number(timeMs).number(countBefore);
  }

  /** `timeMs` must never decrease. */
  add(timeMs: number, jobCount: number): void {
    if (jobCount === 0) return;
    this.#entries.push({ timeMs, countBefore: this.#count });
    this.#count += jobCount;
    if (this.#entries.length > ENTRIES_MAX) this.#merge(timeMs);
  }

  /** Counts the jobs that were delivered at or after a time. */
  countSince(sinceMs: number): number {
    const first = this.#entries[this.#indexOfFirst(({ timeMs }) => timeMs >= sinceMs)];
    return first === undefined ? 0 : this.#count - first.countBefore;
  }

  /** When the nth newest job was delivered, counted from 1; -Infinity if there were fewer. */
  timeOfNewest(nth: number): number {
    const next = this.#indexOfFirst(({ countBefore }) => countBefore > this.#count - nth);
    return this.#entries[next - 1]?.timeMs ?? -Infinity;
  }

  #indexOfFirst(matches: (entry: Entry) => boolean): number {
    return firstWhere(0, this.#entries.length, (at) => matches(this.#entries[at] as Entry));
  }

  /**
   * Merges the entries of each time slot into its last one, which can only delay a job. The slots
   * are aligned powers of two, so the errors of repeated merges do not add up.
   */
  #merge(nowMs: number): void {
    const merged: Entry[] = [];
    for (const entry of this.#entries) {
      const { timeMs } = entry;
      if (nowMs - timeMs > KEPT_MS) continue;
      const slotMs = 2 ** (31 - Math.clz32(Math.max(1, (nowMs - timeMs) * PRECISION)));
      const last = merged.at(-1);
      if (last === undefined || last.timeMs < timeMs - (timeMs % slotMs)) merged.push(entry);
      else merged[merged.length - 1] = { ...last, timeMs };
    }
    this.#entries = merged;
  }
}
