// Calls infer input types and nullability from properties that exist only in the types of
// `SchemaSerde` and `NonNullSerde`. Inferring them from the functions of a serde would change the
// types in programs that have serdes of their own. `object` lets a type without these properties match.

/** Options whose value serde may come from `nonNull`, which makes `Null` never. */
export type InferNull<Null> = object & {
  readonly value?: (object & { readonly "~null"?: readonly [Null] }) | undefined;
};

/** Options whose serdes may have input types. */
export type InferInputs<ValueIn, KeyIn = unknown> = object & {
  readonly key?: (object & { readonly "~input"?: KeyIn }) | undefined;
  readonly value?: (object & { readonly "~input"?: ValueIn }) | undefined;
};

/** The type that writers pass: the input type that `InferInputs` found, or else what readers get. */
export type InputOf<Found, Read> = Found extends { readonly input: infer Input } ? Input : Read;

/** Options whose result serde may have an input type. */
export type InferResultInput<ResultIn> = object & {
  readonly result?: (object & { readonly "~input"?: ResultIn }) | undefined;
};

/**
 * The type that a job's handler returns. A result is validated as JSON, so the schema's output also
 * works if its JSON is a valid input, as with a `Date` that the schema makes from a string.
 */
export type ResultInputOf<Found, Read> = Found extends { readonly input: infer Input }
  ? Input | ReadBack<Read, Input>
  : Read;

type ReadBack<Read, Input> = Read extends unknown
  ? [AsJson<Read>] extends [Input]
    ? Read
    : never
  : never;

type AsJson<T> = T extends { toJSON(): infer Json }
  ? Json
  : T extends string | number | boolean
    ? T
    : T extends (infer Item)[]
      ? T extends [unknown, ...unknown[]]
        ? { [Index in keyof T]: AsJson<T[Index]> }
        : AsJson<Item>[]
      : { [Name in keyof T]: AsJson<T[Name]> };
