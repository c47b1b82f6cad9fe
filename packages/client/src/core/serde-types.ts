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
