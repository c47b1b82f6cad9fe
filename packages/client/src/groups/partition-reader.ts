/**
 * The part of a consumer that hands records to the application: `CurrentDelivery` for a `for await`
 * loop, `HandlerRun` for the handler of `Consumer.run`. A record is "started" once the application
 * has it. A `name` is "topic/partition", such as "orders/3". The optional methods are for a reader
 * that keeps records waiting, and whose partitions the application can seek or pause.
 */
export interface PartitionReader {
  /** Starts no more records of these partitions. Resolves when the started ones have finished. */
  drain(names: ReadonlySet<string>): Promise<void>;
  /** Whether `drain` would have to wait for this partition. */
  isBusyWith?(name: string): boolean;
  /** After a seek: forgets the partition's records, so that none of them counts as done. */
  drop?(name: string): void;
  /**
   * Reports that another member of the group may own the partition already. `HandlerRun` aborts the
   * signals of the partition's running handlers, then does the same as `drop`. A loop cannot be
   * interrupted, so `CurrentDelivery` does nothing.
   */
  lose?(name: string): void;
  /** Starts no records of a partition until `resume`. */
  pause?(name: string): void;
  resume?(name: string): void;
  /** How long the application has worked on its oldest unfinished record; 0 without one. */
  busyMs(): number;
  /** Resolves when the application works on no record. */
  idle(): Promise<void>;
}
