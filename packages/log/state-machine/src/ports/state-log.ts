/** The log of a replicated state machine. */
export interface StateLog {
  /** Allows the removal of the entries up to an index, because a durable snapshot covers them. */
  dropPrefix(index: number): void;
  /** Lets the log ask for a snapshot. `save` resolves with the last index that it covers. */
  attachState?(save: () => Promise<number>): void;
}
