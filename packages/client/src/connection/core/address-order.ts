/** How long a broker that did not answer stays at the end of the list of brokers to try. */
const SUSPECT_MS = 5_000;

/** Decides in which order a call that any broker can serve tries the addresses. */
export class AddressOrder {
  readonly #given: readonly string[];
  /** Address of the broker that answered last. */
  #lastGood: string | undefined;
  /** Number of calls that rotate; decides which broker comes first. */
  #rotation = 0;
  /** When each address last failed to answer. */
  readonly #failedMs = new Map<string, number>();

  constructor(given: readonly string[]) {
    this.#given = given;
  }

  noteAnswer(address: string): void {
    this.#failedMs.delete(address);
    this.#lastGood = address;
  }

  noteFailure(address: string, nowMs: number): void {
    this.#failedMs.set(address, nowMs);
    if (this.#lastGood === address) this.#lastGood = undefined;
  }

  /** The advertised and the given addresses. Those that did not answer recently come last. */
  candidates(
    advertised: readonly string[],
    { first, rotates }: { readonly first: string | undefined; readonly rotates: boolean },
    nowMs: number,
  ): readonly string[] {
    const shift = rotates && advertised.length > 0 ? this.#rotation++ % advertised.length : 0;
    const rotated = [...advertised.slice(shift), ...advertised.slice(0, shift)];
    const named = [first, rotates ? undefined : this.#lastGood, ...rotated, ...this.#given];
    const addresses = [...new Set(named.filter((address) => address !== undefined))];
    const isSuspect = (address: string): boolean =>
      nowMs - (this.#failedMs.get(address) ?? Number.NEGATIVE_INFINITY) < SUSPECT_MS;
    return [
      ...addresses.filter((address) => !isSuspect(address)),
      ...addresses.filter((address) => isSuspect(address)),
    ];
  }
}
