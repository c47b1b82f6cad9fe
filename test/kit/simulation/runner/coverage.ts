/** Everything that a run counts. A sum over many seeds shows a zero for what never happened. */
export const COVERED = [
  "committed",
  "aborted",
  "unknown",
  "unknown and committed",
  "timed out or aborted by an operator",
  "fenced",
  "batch outside of a transaction",
  "sequence used again",
  "second protocol: batch",
  "second protocol: offset",
  "second protocol: committed",
  "second protocol: aborted",
  "second protocol: abort after a failure",
  "second protocol: late request",
  "read",
  "position",
  "job",
  "output of a pipeline",
  "late call of a client",
  "late batch",
  "late call of a broker",
  "repeated announcement",
  "lost answer",
  "round of compaction",
  "copy adopted",
  "log start moved",
  "replicas compared",
] as const;

/** What a run counts. */
export type Covered = (typeof COVERED)[number] | `fault ${string}`;

/** How often each thing happened in one run. */
export class Coverage<Name extends string> {
  readonly counts: Map<string, number>;

  constructor(names: readonly Name[]) {
    this.counts = new Map(names.map((name) => [name, 0]));
  }

  add(name: Name, count = 1): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + count);
  }
}
