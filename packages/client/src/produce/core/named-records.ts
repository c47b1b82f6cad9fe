/** Which records of a batch are in a partition that their caller has named. */
export class NamedRecords {
  /** A batch of only such records needs no list. */
  #leadingCount = 0;
  #laterIndexes: Set<number> | undefined;

  add(index: number): void {
    if (index === this.#leadingCount) this.#leadingCount++;
    else (this.#laterIndexes ??= new Set()).add(index);
  }

  has(index: number): boolean {
    return index < this.#leadingCount || this.#laterIndexes?.has(index) === true;
  }
}
