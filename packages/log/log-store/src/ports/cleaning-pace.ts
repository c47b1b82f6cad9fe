/** Slows compaction down in favour of producers. */
export interface CleaningPace {
  sizes(): {
    /** Read at once. */
    readonly blockBytes: number;
    /** Given to the compaction filter in one call. */
    readonly stepBytes: number;
    /** Written between two syncs. */
    readonly syncBytes: number;
  };
  /** Resolves when so many bytes may be read or written. A rejection ends the round. */
  admit(sizeBytes: number): Promise<void>;
}
