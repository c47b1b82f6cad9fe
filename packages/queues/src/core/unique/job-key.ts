/** The key of the record at an offset. */
export interface JobKey {
  readonly offset: number;
  readonly key: Uint8Array;
  readonly keyHash: number;
}

/** FNV-1a of the bytes in [start, end). Runs store it, so it must not change. */
export function hashOfBytes(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x01000193);
  return hash >>> 0;
}

/** The hash of a key in a unique queue, where 0 stands for a job without a key. */
export function uniqueHashOf(key: Uint8Array): number {
  return Math.max(1, hashOfBytes(key, 0, key.length));
}

export function hasKey<T extends { readonly key?: Uint8Array | undefined }>(
  job: T,
): job is T & { readonly key: Uint8Array } {
  return job.key !== undefined;
}

export function isSameKey(a: Uint8Array, b: Uint8Array | undefined): boolean {
  return a.length === b?.length && a.every((byte, at) => byte === b[at]);
}
