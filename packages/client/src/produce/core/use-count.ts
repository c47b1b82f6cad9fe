const PERIOD_MS = 1_000;

/** Counts the different objects that were used in the last second or so, without keeping them. */
export class UseCount<Item extends object> {
  #items = new WeakSet<Item>();
  #count = 0;
  #previousCount = 0;
  #periodStartMs = 0;

  add(item: Item): void {
    if (this.#items.has(item)) return;
    this.#items.add(item);
    this.#count++;
  }

  /** The count of the present period, or that of the one before if it is higher. */
  at(nowMs: number): number {
    if (nowMs - this.#periodStartMs >= PERIOD_MS) {
      this.#previousCount = this.#count;
      this.#items = new WeakSet();
      this.#count = 0;
      this.#periodStartMs = nowMs;
    }
    return Math.max(this.#count, this.#previousCount);
  }
}
