/** The ways in which a history can break the promises of transactions. */
export type AnomalyKind =
  | "aborted-read"
  | "early-read"
  | "never-sent"
  | "lost"
  | "doubled"
  | "two-values-at-one-offset"
  | "one-value-at-two-offsets"
  | "producer-order"
  | "reader-skips"
  | "reader-goes-back"
  | "torn"
  | "offsets-without-records"
  | "records-without-offsets"
  | "fenced-commit"
  | "input-twice"
  | "input-never"
  | "output-without-input";

/** One broken promise, with the values and places that show it. */
export interface Anomaly {
  readonly kind: AnomalyKind;
  readonly text: string;
}
