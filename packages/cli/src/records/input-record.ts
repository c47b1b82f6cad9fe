/** The headers of a record. */
export type InputHeaders = readonly { readonly key: string; readonly value: Uint8Array | null }[];

/** A record as an input of `strata produce` describes it. */
export interface InputRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: InputHeaders;
  /** Its message id. */
  readonly id?: string | undefined;
  /** Default: the current time. */
  readonly timestamp?: number | undefined;
  /** The line of `--json`, if it has a key or value as JSON that a schema must encode. */
  readonly lineWithJson?: string | undefined;
  /** Where the record was, if it is a copy. */
  readonly origin?: { readonly topic: string | undefined; readonly partition: number } | undefined;
}

/** A line of an input, or a row of CSV. */
export interface InputEntry {
  /** The line in which it begins, counted from 1. */
  readonly line: number;
  readonly lineCount: number;
  /** Without the line end. */
  readonly sizeBytes: number;
  /** Undefined for a heading or a blank line. Only wanted entries are converted, since it may throw. */
  readonly toRecord: () => InputRecord | undefined;
}

/** Prints a warning unless one of its kind was printed before. */
export type WarnOnce = (kind: string, text: () => string) => void;

/** A `WarnOnce` that prints by `note`. */
export function warningOnce(note: (text: string) => void): WarnOnce {
  const kinds = new Set<string>();
  return (kind, text) => {
    if (kinds.has(kind)) return;
    kinds.add(kind);
    note(text());
  };
}
