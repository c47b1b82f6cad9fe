import { copyBytes } from "./copy-bytes.ts";

type ViewClass = new (buffer: ArrayBufferLike, byteOffset: number, length: number) => Uint8Array;

/** A buffer of its own costs about a microsecond, which is little beside a larger value. */
const SHARED_BYTES_MAX = 2 * 1024;
const SLAB_BYTES = 32 * 1024;
const TRIAL_COUNT = 1_000;

/**
 * Copies the keys and values of one reader for the application. Small copies share a slab, but only
 * if the application does not transfer them, because that would empty the others in the slab.
 */
export class ByteCopier {
  /**
   * - "trial": each copy has a buffer of its own, and is kept to see whether it gets transferred.
   * - "sharing": none was, so small copies share slabs.
   * - "separate": one was, so each copy has its own buffer for good.
   */
  #state: "trial" | "sharing" | "separate" = "trial";
  #trialCopies: Uint8Array[] = [];
  #slab: ArrayBuffer | undefined;
  #usedBytes = 0;

  copy(view: Uint8Array): Uint8Array {
    if (view.length === 0 || view.length > SHARED_BYTES_MAX) return copyBytes(view);
    if (this.#slab?.byteLength === 0) this.#state = "separate";
    if (this.#state === "sharing") return this.#copyToSlab(view);
    const copy = copyBytes(view);
    if (this.#state === "trial" && this.#trialCopies.push(copy) === TRIAL_COUNT) this.#endTrial();
    return copy;
  }

  #endTrial(): void {
    this.#state = this.#trialCopies.some(({ length }) => length === 0) ? "separate" : "sharing";
    this.#trialCopies = [];
  }

  #copyToSlab(view: Uint8Array): Uint8Array {
    if (this.#slab === undefined || this.#usedBytes + view.length > SLAB_BYTES) {
      this.#slab = new ArrayBuffer(SLAB_BYTES);
      this.#usedBytes = 0;
    }
    // The species keeps a Buffer a Buffer.
    const View = (view.constructor as unknown as { [Symbol.species]: ViewClass })[Symbol.species];
    const copy = new View(this.#slab, this.#usedBytes, view.length);
    copy.set(view);
    this.#usedBytes += view.length;
    return copy;
  }
}
