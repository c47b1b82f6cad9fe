import type { HistoryEvent } from "@stratalog/simulator";

/** What one run has seen: the checker's events, counts by name, and a diary with both. */
export class History {
  readonly events: HistoryEvent[] = [];
  /** The events, with faults, failed calls and late requests between them. */
  readonly diary: object[] = [];
  readonly #counts = new Map<string, number>();

  add(event: HistoryEvent): void {
    this.events.push(event);
    this.diary.push(event);
  }

  /** Counts something that the checker does not judge. */
  note(what: string, details: object = {}): void {
    this.#counts.set(what, this.countOf(what) + 1);
    this.diary.push({ note: what, time: new Date(), atMs: performance.now(), ...details });
  }

  countOf(what: string): number {
    return this.#counts.get(what) ?? 0;
  }
}
