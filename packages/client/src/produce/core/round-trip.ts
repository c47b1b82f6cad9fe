/** From this round trip on, the wait for an acknowledgement is worth a second partial batch. */
export const LONG_LINK_MS = 20;
/** Below this size, the time and the cost of a batch hardly depend on its bytes. */
export const SMALL_BATCH_BYTES = 16 * 1024;

/**
 * Estimates a round trip as the shortest of the latest answers, which a passing delay does not
 * change. The estimate is 0 until there are enough answers.
 */
export class RoundTrip {
  readonly #samplesMs: number[];
  #count = 0;
  #ms = 0;

  constructor(sampleCount: number) {
    this.#samplesMs = Array.from({ length: sampleCount }, () => 0);
  }

  get ms(): number {
    return this.#ms;
  }

  note(tookMs: number): void {
    this.#samplesMs[this.#count++ % this.#samplesMs.length] = tookMs;
    this.#ms = Math.min(...this.#samplesMs);
  }
}
