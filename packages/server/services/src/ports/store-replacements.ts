/** An archived partition without its store. The offsets below `firstKeptOffset` are on no disk. */
export interface PartitionRemains {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: number;
  readonly firstKeptOffset: number;
  readonly endOffset: number;
}

/** What it costs to continue with the store at `url`. */
export interface StoreReplacement {
  readonly url: string;
  /** False when that store is the cluster's own already. */
  readonly isNeeded: boolean;
  readonly partitions: readonly PartitionRemains[];
}

/** Lets the cluster continue after its object store was lost, or in place of another cluster. */
export interface StoreReplacements {
  /** Rejects with INVALID_REQUEST unless all brokers reach one store, which lacks the archive. */
  replaceStore(change: { readonly isDryRun: boolean }): Promise<StoreReplacement>;
  /** Rejects with INVALID_REQUEST if a running cluster needs the objects under these ids. */
  checkTakeOver(earlierIds: readonly string[], signal: AbortSignal): Promise<void>;
}
