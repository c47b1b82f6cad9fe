import type { Allowance } from "./allowance.ts";

/** A payload as JSON on one line. */
export interface PayloadJson {
  readonly json: string;
  /** The full name of its Protobuf message. */
  readonly message?: string;
  /** What the JSON lacks. */
  readonly gap?: string;
}

/** Decodes what follows the id of one schema. Throws an Error that says why it cannot. */
export type PayloadDecoder = (payload: Uint8Array, allowance: Allowance) => PayloadJson;

/** Encodes JSON into what follows the id of one schema. Throws an Error that says why it cannot. */
export type PayloadEncoder = (json: string) => Uint8Array;

/** The entry of a table for a type of schema. Throws for another type. */
export function ofType<T>(table: Readonly<Record<string, T>>, type: string): T {
  const entry = Object.hasOwn(table, type) ? table[type] : undefined;
  if (entry === undefined) throw new Error(`schemas of the type ${type} are not supported`);
  return entry;
}
