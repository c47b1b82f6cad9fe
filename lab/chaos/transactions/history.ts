import type { HistoryEvent } from "@stratalog/simulator";

/** What one run has seen: the checker's events and counts by name. The run's log gets both. */
export class History {
  readonly events: HistoryEvent[] = [];
  readonly #log: (line: string) => void;
  readonly #counts = new Map<string, number>();

  constructor(log: (line: string) => void) {
    this.#log = log;
  }

  add(event: HistoryEvent): void {
    this.events.push(event);
    this.#log(JSON.stringify(event));
  }

  /** Counts something that the checker does not judge. */
  note(what: string, details: object = {}): void {
    this.#counts.set(what, this.countOf(what) + 1);
    this.#log(JSON.stringify({ note: what, atMs: performance.now(), ...details }));
  }

  countOf(what: string): number {
    return this.#counts.get(what) ?? 0;
  }
}
