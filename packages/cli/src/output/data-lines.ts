import { inertText } from "@stratalog/base";
import { shownBytes } from "./terminal-text.ts";

const TAB = 0x09;
const LINE_FEED = 0x0a;
/** UTF-8 takes at most this many bytes for one unit of a string. */
const BYTES_PER_UNIT_MAX = 3;

/** Lines of data that leave in one write, because a write costs more than formatting a record. */
export class DataLines {
  readonly #isForTerminal = process.stdout.isTTY;
  readonly #capacityBytes: number;
  #bytes = Buffer.alloc(0);
  #sizeBytes = 0;

  /** More than `capacityBytes` fit too, at the cost of a copy. */
  constructor(capacityBytes = 0) {
    this.#capacityBytes = capacityBytes;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Adds a line of text, with escapes for its control characters. */
  line(text: string): void {
    this.#addText(inertText(text));
  }

  /** Adds keys and values with tabs between: exact bytes, or for a terminal inert text or hex. */
  fields(fields: readonly Uint8Array[]): void {
    if (this.#isForTerminal) return this.#addText(fields.map(shownBytes).join("\t"));
    let separatorCount = fields.length - 1;
    for (const field of fields) {
      this.#reserve(field.length + 1);
      this.#bytes.set(field, this.#sizeBytes);
      this.#sizeBytes += field.length;
      this.#bytes[this.#sizeBytes++] = separatorCount-- > 0 ? TAB : LINE_FEED;
    }
  }

  /** Removes the lines and returns them. Later lines leave these bytes alone, so a write may keep them. */
  take(): Uint8Array {
    const taken = this.#bytes.subarray(0, this.#sizeBytes);
    this.#bytes = this.#bytes.subarray(this.#sizeBytes);
    this.#sizeBytes = 0;
    return taken;
  }

  #addText(text: string): void {
    const fits = this.#sizeBytes + BYTES_PER_UNIT_MAX * text.length < this.#bytes.length;
    if (!fits) this.#reserve(Buffer.byteLength(text) + 1);
    this.#sizeBytes += this.#bytes.write(text, this.#sizeBytes);
    this.#bytes[this.#sizeBytes++] = LINE_FEED;
  }

  #reserve(moreBytes: number): void {
    const neededBytes = this.#sizeBytes + moreBytes;
    if (neededBytes <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafe(Math.max(neededBytes, this.#capacityBytes));
    this.#bytes.copy(larger, 0, 0, this.#sizeBytes);
    this.#bytes = larger;
  }
}
