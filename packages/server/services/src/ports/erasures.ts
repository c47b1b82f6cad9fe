import type { GroupNumber } from "@stratalog/base";

/** One place that may still have erased records. */
export interface ErasureWaitView {
  readonly kind: "broker" | "replica" | "files" | "archive" | "results";
  readonly brokerId: number | undefined;
  readonly message: string;
}

/** Asks all brokers and the archive about a partition. */
export interface Erasures {
  /** What the marks up to an offset wait for; nothing once they are carried out everywhere. */
  waitsFor(group: GroupNumber, offset: number): Promise<readonly ErasureWaitView[]>;
}
