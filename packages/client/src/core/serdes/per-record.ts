import { CodedError } from "@stratalog/base";
import type { RecordHeader } from "@stratalog/record-batch";
import { isNonNull } from "./non-null.ts";
import type { AnySerde } from "./serde.ts";

/** The information about a record that {@link perRecord} passes to its function. */
export interface SerdeContext {
  /** The name of the topic. */
  readonly topic: string;
  /** The record's headers, in order. A name may occur more than once. */
  readonly headers: readonly RecordHeader[];
}

/** Registered, because the SDK of a test cluster is another copy of this module. */
const MAKE = Symbol.for("stratalog.perRecord");

/**
 * Creates a serde that depends on the record's topic or headers, as those of a schema registry do.
 * `make` is called for each key or value, and returns the serde to use for it.
 */
export function perRecord<Made extends AnySerde>(make: (context: SerdeContext) => Made): Made {
  const refuse = (): never => {
    throw new CodedError("SERDE_FAILED", "a serde of perRecord works only on keys and values");
  };
  // Producers and readers call `serdeFor`, which gives the serde of this type.
  return { serialize: refuse, deserialize: refuse, [MAKE]: make } as unknown as Made;
}

/** Whether a serde comes from `perRecord`. */
export function isPerRecord(serde: object | undefined): boolean {
  return serde !== undefined && MAKE in serde;
}

/** The serde for one record: the given one, unless it comes from `perRecord`. */
export function serdeFor<Given extends object>(serde: Given, record: SerdeContext): Given {
  const make = (serde as { [MAKE]?: (context: SerdeContext) => Given })[MAKE];
  if (make === undefined) return serde;
  const made = make({ topic: record.topic, headers: record.headers });
  // `make` is not called for null, so a `nonNull` inside it could not keep its promise.
  if (!isNonNull(made)) return made;
  throw new CodedError("SERDE_FAILED", "put nonNull outside: write nonNull(perRecord(...))");
}
