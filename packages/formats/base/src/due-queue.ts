import { present } from "./assert.ts";

/** A value in a `DueQueue`, and the handle that removes it. */
export interface DueEntry<T> {
  readonly dueMs: number;
  readonly value: T;
  /** Orders entries that are due at the same time. */
  readonly sequence: number;
  /** Place in the queue while the entry is queued. Only the queue changes it. */
  slot: number;
}

/**
 * Values in order of their due time, and of arrival where that is equal: a binary heap without a
 * clock. Each entry knows its slot, so a removal searches nothing and leaves nothing behind.
 *
 * Most deadlines are removed long before they are due. So a new entry waits unsorted behind the
 * heap until `first` is read, and until then its addition and removal take constant time.
 */
export class DueQueue<T> {
  #entries: DueEntry<T>[] = [];
  /** The entries below this slot form the heap. */
  #heapSize = 0;
  #addedCount = 0;

  get size(): number {
    return this.#entries.length;
  }

  /** The entry that is due first. */
  get first(): DueEntry<T> | undefined {
    for (; this.#heapSize < this.#entries.length; this.#heapSize++) {
      this.#raise(this.#at(this.#heapSize));
    }
    return this.#entries[0];
  }

  /** The values that are due at or before a time, in no order. They stay in the queue. */
  valuesDueBy(timeMs: number): T[] {
    const values: T[] = [];
    const slots = this.first === undefined ? [] : [0];
    for (let slot = slots.pop(); slot !== undefined; slot = slots.pop()) {
      const entry = this.#entries[slot];
      if (entry === undefined || entry.dueMs > timeMs) continue;
      values.push(entry.value);
      slots.push(2 * slot + 1, 2 * slot + 2);
    }
    return values;
  }

  /** Number of entries ever added, which is the `sequence` of the next one. */
  get addedCount(): number {
    return this.#addedCount;
  }

  add(dueMs: number, value: T): DueEntry<T> {
    const entry = { dueMs, value, sequence: this.#addedCount++, slot: this.#entries.length };
    this.#entries.push(entry);
    return entry;
  }

  /** Does nothing for an entry that is no longer queued. */
  remove(entry: DueEntry<T>): void {
    if (this.#entries[entry.slot] !== entry) return;
    const freeSlot = entry.slot < this.#heapSize ? this.#removeFromHeap(entry) : entry.slot;
    const last = this.#entries.pop();
    if (last !== undefined && freeSlot < this.#entries.length) this.#place(last, freeSlot);
  }

  clear(): void {
    this.#entries = [];
    this.#heapSize = 0;
  }

  /** Returns the slot that the heap no longer uses. */
  #removeFromHeap(entry: DueEntry<T>): number {
    const last = this.#at(--this.#heapSize);
    if (last !== entry) {
      last.slot = entry.slot;
      if (isBefore(last, entry)) this.#raise(last);
      else this.#lower(last);
    }
    return this.#heapSize;
  }

  #raise(entry: DueEntry<T>): void {
    let { slot } = entry;
    while (slot > 0) {
      const parentSlot = (slot - 1) >> 1;
      const parent = this.#at(parentSlot);
      if (isBefore(parent, entry)) break;
      this.#place(parent, slot);
      slot = parentSlot;
    }
    this.#place(entry, slot);
  }

  #lower(entry: DueEntry<T>): void {
    let { slot } = entry;
    for (let leftSlot = 2 * slot + 1; leftSlot < this.#heapSize; leftSlot = 2 * slot + 1) {
      const left = this.#at(leftSlot);
      const right = leftSlot + 1 < this.#heapSize ? this.#at(leftSlot + 1) : left;
      const child = isBefore(right, left) ? right : left;
      if (isBefore(entry, child)) break;
      const childSlot = child.slot;
      this.#place(child, slot);
      slot = childSlot;
    }
    this.#place(entry, slot);
  }

  #at(slot: number): DueEntry<T> {
    return present(this.#entries[slot], "the entry of a used slot");
  }

  #place(entry: DueEntry<T>, slot: number): void {
    this.#entries[slot] = entry;
    entry.slot = slot;
  }
}

function isBefore<T>(a: DueEntry<T>, b: DueEntry<T>): boolean {
  return a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.sequence < b.sequence);
}
