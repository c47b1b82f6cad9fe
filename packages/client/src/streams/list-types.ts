import type { WaitOptions } from "../produce/producer-requests.ts";
import type { StreamKey } from "./stream-types.ts";

/** Options of `list`. */
export interface ListOptions extends WaitOptions {
  /** Lists only the entities whose key starts with this. Pass it with every page. Default: all. */
  readonly prefix?: StreamKey;
  /** The maximum number of entities in the page. Default: 1,000. */
  readonly max?: number | undefined;
  /** The `next` of the previous page. Default: the first page. */
  readonly from?: string | undefined;
}

/** An entity that has events, as it was when the listing reached its partition. */
export interface ListedEntity {
  /** The key, decoded as UTF-8. */
  readonly key: string;
  /** The exact key, for one that is not text. A spread and JSON leave it out. */
  readonly keyBytes: Uint8Array;
  /** The offset of the entity's newest event. */
  readonly revision: bigint;
  /** The time of that event, in milliseconds since 1970. */
  readonly timestamp: number;
}

/** The result of `list`. */
export interface ListResult {
  /**
   * The entities of the page. The call stops searching after the client's request timeout, so a
   * page can be short or empty although `next` is set.
   */
  readonly entities: readonly ListedEntity[];
  /** The `from` for the next page, or undefined if this is the last page. It is safe in a URL. */
  readonly next: string | undefined;
}
