/**
 * Named objects that are written whole. A call takes a limited time; it rejects with a
 * `StoreFailure`, or with the signal's reason. A failed attempt to `put` or `delete` may still take
 * effect, also later.
 */
export interface ObjectStore {
  /** For people: the URL without any secret. */
  readonly url: string;
  /** Whole or not at all; replaces an object of that name. The parts are not changed or detached. */
  put(name: string, parts: readonly Uint8Array[], signal?: AbortSignal): Promise<void>;
  /** Undefined when there is no such object. A range is cut at the object's end. */
  get(name: string, range?: ByteRange, signal?: AbortSignal): Promise<Uint8Array | undefined>;
  /**
   * The objects whose names begin with `prefix`, sorted by name. Fewer than `limit` means that there
   * are no more.
   */
  list(
    prefix: string,
    options?: ListingOptions,
    signal?: AbortSignal,
  ): Promise<readonly ListedObject[]>;
  /** An object that is not there is no error. */
  delete(name: string, signal?: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

/** A part of an object. */
export interface ByteRange {
  readonly start: number;
  readonly length: number;
}

/** Where a listing begins, and how long it is. */
export interface ListingOptions {
  /** A whole name, which is left out and need not exist. */
  readonly after?: string;
  /** By default and at most {@link LISTING_MAX}. */
  readonly limit?: number;
  /** Lists the names of deleted or replaced objects of which a bucket with versioning has a copy. */
  readonly oldVersions?: true;
}

/** A row of a listing. */
export interface ListedObject {
  readonly name: string;
  readonly sizeBytes: number;
  /** The object is in cold storage. It can be read only while the store keeps a restored copy. */
  readonly isCold?: true;
}

/**
 * In a directory, a listing with this prefix returns the files of writes that have stood still for
 * a moment, as after a crash. It removes those that no writer can still be waiting for.
 */
export const UNFINISHED_PREFIX = "~";

/** The most objects in one listing, as in S3. */
export const LISTING_MAX = 1000;

/** How many objects a listing with these options has at most. */
export function listingLimit(options: ListingOptions | undefined): number {
  return Math.min(options?.limit ?? LISTING_MAX, LISTING_MAX);
}
