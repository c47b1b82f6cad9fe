import type { LentFrames, RangeRequest } from "../core/range-repair/patch.ts";

/** Where a replica gets entries that are damaged on its own disk. */
export interface RangeSource {
  /** For messages, such as "broker 2". */
  readonly name: string;
  /**
   * A string says why the source has nothing for this range. A rejection means that it cannot help
   * with any range now.
   */
  fetch(request: RangeRequest): Promise<LentFrames | string>;
}
