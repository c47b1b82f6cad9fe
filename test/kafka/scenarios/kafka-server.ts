import type { SentRecord, StoredRecord } from "./records.ts";

/** How far a consumer group is with a topic. */
export interface GroupState {
  /** Members that have their partitions; 0 while these are being assigned. */
  readonly settledCount: number;
  /** Records that are done, by the committed offsets. */
  readonly committedCount: number;
}

/** What the clients' programs talk to, and a second client to compare them with. */
export interface KafkaServer extends AsyncDisposable {
  /** Addresses for `bootstrap.servers`. */
  readonly bootstrap: string;
  /** Stores records by the second client. */
  write(topic: string, records: readonly SentRecord[]): Promise<void>;
  /** Every record of a topic, as the second client reads them. */
  read(topic: string): Promise<readonly StoredRecord[]>;
  /** Makes a topic a compacted one, and waits until compaction has reached its end. */
  compact(topic: string): Promise<void>;
  describeGroup(group: string, topic: string): Promise<GroupState>;
  /** `kill -9` of the broker that leads partition 0; gives a function that starts it again. */
  killLeader(topic: string): Promise<() => Promise<void>>;
}
