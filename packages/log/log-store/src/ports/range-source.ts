import type { LentFrames, RangeRequest } from "../core/range-repair/patch.ts";

/** Where a replica gets entries that are damaged on its own disk. */
export interface RangeSource {
  /** For messages, such as "broker 2". */
  readonly name: string;
  /** A rejection only means that this source cannot help now. */
  fetch(request: RangeRequest): Promise<LentFrames>;
}
