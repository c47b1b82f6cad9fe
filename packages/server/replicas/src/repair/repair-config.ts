/** How replicas are replaced and moved. */
export interface RepairConfig {
  /** Length of an outage after which replicas are replaced; -1 for never. */
  readonly afterMs: number;
  /** Copies into one broker, and out of one, at a time. */
  readonly movesMax: number;
  /** Upper bound of all copies into this broker together. */
  readonly bytesPerSecond: number;
  /** How long the files of a replica that has moved away are kept. */
  readonly keepFilesMs: number;
  /** Whether the controller evens out replicas and preferred leaders by itself. */
  readonly isBalancing: boolean;
}
