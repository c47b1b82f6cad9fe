/** Slows compaction down in favour of producers. */
export interface CleaningPace {
  /** Bytes to read at once, and written bytes after which a file is synced. */
  sizes(): { readonly blockBytes: number; readonly syncBytes: number };
  /** Resolves when so many bytes may be read or written. A rejection ends the round. */
  admit(sizeBytes: number): Promise<void>;
}
