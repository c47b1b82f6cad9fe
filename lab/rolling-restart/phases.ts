import type { Acknowledgement } from "../../test/kit/loads/acknowledged-load.ts";

/** Options for a load that keeps its rate, whatever becomes of the earlier records. */
export const RELENTLESS = {
  inFlightMax: Infinity,
  record: (number: number) => ({ key: String(number), value: String(number).padEnd(100) }),
};

/** The named phases of a run. */
export class Phases {
  readonly #starts = [{ name: "all run", atMs: 0 }];

  begin(name: string): void {
    this.#starts.unshift({ name, atMs: performance.now() });
  }

  /** The longest `send`, by the phase in which it began. */
  longestMs(sends: readonly Acknowledgement[]): ReadonlyMap<string, number> {
    const longest = new Map<string, number>();
    for (const { sentMs, acknowledgedMs } of sends) {
      const { name } = this.#starts.find(({ atMs }) => atMs <= sentMs)!;
      longest.set(name, Math.max(Math.round(acknowledgedMs - sentMs), longest.get(name) ?? 0));
    }
    return longest;
  }
}
