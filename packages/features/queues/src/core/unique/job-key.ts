import { fnv1a } from "@stratalog/base";

/** The key of the record at an offset. */
export interface JobKey {
  readonly offset: number;
  readonly key: Uint8Array;
  readonly keyHash: number;
}

/** The hash of a key in a unique queue, where 0 stands for a job without a key. */
export function uniqueHashOf(key: Uint8Array): number {
  return Math.max(1, fnv1a(key));
}

export function hasKey<T extends { readonly key?: Uint8Array | undefined }>(
  job: T,
): job is T & { readonly key: Uint8Array } {
  return job.key !== undefined;
}

export function isSameKey(a: Uint8Array, b: Uint8Array | undefined): boolean {
  return a.length === b?.length && a.every((byte, at) => byte === b[at]);
}
