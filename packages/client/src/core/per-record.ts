import { CodedError } from "@stratalog/base";
import type { RecordHeader } from "@stratalog/record-batch";
import type { Deserializer, Serializer } from "./serde.ts";

/** What a serde may know of the record whose key or value it handles. */
export interface SerdeContext {
  readonly topic: string;
  /** In their order; a name may occur several times. */
  readonly headers: readonly RecordHeader[];
}

type AnySerde = Pick<Serializer<never>, "serialize"> | Pick<Deserializer<unknown>, "deserialize">;

/** Registered, because the SDK of a test cluster is another copy of this module. */
const MAKE = Symbol.for("stratalog.perRecord");

/**
 * A serde that needs the topic or the headers, as those of a schema registry do. `make` is called
 * for each key or value. Serdes get no second argument: many decoders have their own use for it.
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
  return make === undefined ? serde : make({ topic: record.topic, headers: record.headers });
}
