import { addToFilter, emptyFilter, shrunkFilter } from "./bloom-filter.ts";
import type { PostingCursor } from "./posting.ts";
import { BlockPacker } from "./run-blocks.ts";
import { encodeRunFooter, type RunOrigin } from "./run-footer.ts";
import { type Obsolete, createPostingFilter } from "./run-plan.ts";

/** Turns sorted postings into the bytes of a run. */
export class RunBuilder {
  readonly packer = new BlockPacker();
  readonly #filter: Uint8Array;
  readonly #keptEnd: ReturnType<typeof createPostingFilter>;
  #postingCount = 0;

  constructor(obsolete: Obsolete, hashCountMax: number) {
    this.#filter = emptyFilter(hashCountMax);
    this.#keptEnd = createPostingFilter(obsolete);
  }

  /**
   * Adds a cursor's current postings. The inputs cover disjoint offsets, so no posting of another
   * input can belong between them.
   */
  take(cursor: PostingCursor): void {
    const end = this.#keptEnd(cursor);
    if (end === cursor.start) return;
    if (this.packer.add(cursor, end)) addToFilter(this.#filter, cursor.hash);
    this.#postingCount += end - cursor.start;
  }

  /** Returns the blocks that have not been taken from the packer yet, followed by the footer. */
  finish(origin: RunOrigin): readonly Uint8Array[] {
    this.packer.seal();
    const { hashCount } = this.packer;
    const footer = encodeRunFooter({
      info: { ...origin, hashCount, postingCount: this.#postingCount },
      fences: Uint32Array.from(this.packer.fences),
      filter: shrunkFilter(this.#filter, hashCount),
    });
    return [...this.packer.takeFull(), footer];
  }
}
