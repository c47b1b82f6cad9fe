import type { Message, RoleName, StorageAppendMessage, Want } from "raft-ts";

/** What a `HostedGroup` took from its Raft core in `collect`, and keeps until its `finish`. */
export interface CollectedWork {
  readonly messages: readonly Message[];
  /** Ranges of the log that the core needs read from disk. */
  readonly wants: readonly Want[];
  readonly append: StorageAppendMessage | undefined;
  /**
   * The core's state when it made `messages`. The core may move on while a snapshot is being
   * stored.
   */
  readonly state: {
    readonly term: number;
    readonly role: RoleName;
    readonly leader: number;
    readonly commitIndex: number;
  };
  /** Set when the write replaces the log's entries from this index on. */
  truncatedFrom: number | undefined;
}
