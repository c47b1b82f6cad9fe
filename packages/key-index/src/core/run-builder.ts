import { addToFilter, emptyFilter, shrunkFilter } from "./bloom-filter.ts";
import type { PostingCursor } from "./posting.ts";
import { BlockPacker } from "./run-blocks.ts";
import { encodeRunFooter, type RunOrigin } from "./run-footer.ts";
import { type Obsolete, postingSieve } from "./run-plan.ts";

/** Turns sorted postings into the bytes of a run. */
export class RunBuilder {
  readonly packer = new BlockPacker();
  readonly #filter: Uint8Array;
  readonly #stays: ReturnType<typeof postingSieve>;
  #hashCount = 0;
  #postingCount = 0;

  constructor(obsolete: Obsolete, hashCountMax: number) {
    this.#filter = emptyFilter(hashCountMax);
    this.#stays = postingSieve(obsolete);
  }

  /**
   * Takes a cursor's posting and those after it with the same hash; false when it has no more. No
   * other input's posting belongs between them, because the spans of inputs do not overlap.
   */
  takeHash(cursor: PostingCursor): boolean {
    const { hash } = cursor;
    let hasBegun = false;
    do {
      if (this.#stays(hash, cursor.posting)) {
        if (!hasBegun && this.packer.begin(hash)) {
          this.#hashCount++;
          addToFilter(this.#filter, hash);
        }
        hasBegun = true;
        this.packer.add(cursor.posting);
        this.#postingCount++;
      }
      if (!cursor.next()) return false;
    } while (cursor.hasSameHash);
    return true;
  }

  /** The blocks that were not taken yet, and the footer. */
  finish(origin: RunOrigin): readonly Uint8Array[] {
    this.packer.seal();
    const footer = encodeRunFooter({
      facts: { ...origin, hashCount: this.#hashCount, postingCount: this.#postingCount },
      fences: Uint32Array.from(this.packer.fences),
      filter: shrunkFilter(this.#filter, this.#hashCount),
    });
    return [...this.packer.takeFull(), footer];
  }
}
