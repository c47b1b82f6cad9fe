/** How often each thing happened in one run. A sum over many seeds shows what never happened. */
export class Coverage<Name extends string = string> {
  readonly counts: Map<string, number>;

  /** `names` must all happen in a long series of runs. */
  constructor(names: readonly Name[]) {
    this.counts = new Map(names.map((name) => [name, 0]));
  }

  has(name: Name): boolean {
    return (this.counts.get(name) ?? 0) > 0;
  }

  add(name: Name, count = 1): void {
    if (count > 0) this.counts.set(name, (this.counts.get(name) ?? 0) + count);
  }
}
