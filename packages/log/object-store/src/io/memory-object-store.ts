import { checkObjectName } from "../ports/object-names.ts";
import {
  type ByteRange,
  type ListedObject,
  type ListingOptions,
  listingLimit,
  type ObjectStore,
} from "../ports/object-store.ts";
import { joinParts } from "./join-parts.ts";

/**
 * Objects in a map. It stays usable after `close`, so that several brokers can share one.
 * @internal Only tests and simulations keep an archive in memory.
 */
export class MemoryObjectStore implements ObjectStore {
  readonly url = "memory:";
  /** The stored bytes themselves, for tests that read, damage or remove an object. */
  readonly objects = new Map<string, Uint8Array>();

  /** All names, sorted. */
  names(): string[] {
    return [...this.objects.keys()].toSorted();
  }

  async put(name: string, parts: readonly Uint8Array[], signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    checkObjectName(name);
    this.objects.set(name, joinParts(parts));
  }

  async get(
    name: string,
    range?: ByteRange,
    signal?: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    signal?.throwIfAborted();
    checkObjectName(name);
    const bytes = this.objects.get(name);
    if (bytes === undefined) return undefined;
    return joinParts([range ? bytes.subarray(range.start, range.start + range.length) : bytes]);
  }

  async list(
    prefix: string,
    options?: ListingOptions,
    signal?: AbortSignal,
  ): Promise<readonly ListedObject[]> {
    signal?.throwIfAborted();
    if (options?.oldVersions === true) return [];
    const after = options?.after ?? "";
    return [...this.objects]
      .filter(([name]) => name.startsWith(prefix) && name > after)
      .toSorted(([left], [right]) => (left < right ? -1 : 1))
      .slice(0, listingLimit(options))
      .map(([name, bytes]) => ({ name, sizeBytes: bytes.length }));
  }

  async delete(name: string, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    checkObjectName(name);
    this.objects.delete(name);
  }

  async close(): Promise<void> {}
}
