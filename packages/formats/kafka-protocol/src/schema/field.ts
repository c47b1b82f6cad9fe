import type { ValueCodec, Encoding } from "./encoding.ts";

/** A type of the protocol, such as an integer or an array. */
export interface Kind {
  /** The type's empty value, such as 0 or "": the value of an absent field without a default. */
  readonly zero: unknown;
  codec(encoding: Encoding, isNullable: boolean): ValueCodec<unknown>;
}

/** The versions that have a field, and what is special about it. */
interface FieldRules {
  readonly first: number;
  readonly last: number;
  readonly nullableSince: number;
  /** Number of a tagged field. */
  readonly tag?: number;
  /**
   * The default, set by `Field.default`. Undefined: a writer must give a value, and versions
   * without the field read as the type's `zero`.
   */
  readonly fallback?: unknown;
}

const EVERY_VERSION: FieldRules = {
  first: 0,
  last: Number.POSITIVE_INFINITY,
  nullableSince: Number.POSITIVE_INFINITY,
};

/**
 * One field of a message. `Read` is the type of its decoded value, and `Written` the type that the
 * encoder accepts. With `HasDefault`, a message to encode may leave the field out.
 */
export class Field<Read = unknown, Written = unknown, HasDefault extends boolean = boolean> {
  // These have no value at run time; `Decoded` and `Encoded` read their types.
  declare readonly read: Read;
  declare readonly written: Written;
  declare readonly hasDefault: HasDefault;
  readonly kind: Kind;
  readonly rules: FieldRules;

  constructor(kind: Kind, rules: FieldRules = EVERY_VERSION) {
    this.kind = kind;
    this.rules = rules;
  }

  /** The field exists from this version on. */
  since(first: number): Field<Read, Written, HasDefault> {
    return new Field(this.kind, { ...this.rules, first });
  }

  /** The field exists up to this version. */
  until(last: number): Field<Read, Written, HasDefault> {
    return new Field(this.kind, { ...this.rules, last });
  }

  /** The value may be null from this version on. */
  nullable(nullableSince = 0): Field<Read | null, Written | null, HasDefault> {
    return new Field(this.kind, { ...this.rules, nullableSince });
  }

  /** The value in versions without the field, and when none is given. */
  default(fallback: Read & Written): Field<Read, Written, true> {
    return new Field(this.kind, { ...this.rules, fallback });
  }

  /** A tagged field: sent after the others under this tag, and only when not at its default. */
  tagged(tag: number): Field<Read, Written, true> {
    return new Field(this.kind, { fallback: this.kind.zero, ...this.rules, tag });
  }

  codec(encoding: Encoding): ValueCodec<unknown> {
    return this.kind.codec(encoding, encoding.version >= this.rules.nullableSince);
  }

  exists({ version }: Encoding): boolean {
    return version >= this.rules.first && version <= this.rules.last;
  }

  /** The field's value when a message does not contain it. */
  get absent(): unknown {
    return this.rules.fallback === undefined ? this.kind.zero : this.rules.fallback;
  }
}

/** Fields by name, in the order in which they are sent. */
export type Fields = Readonly<Record<string, Field>>;

/** A decoded message or struct. */
export type Decoded<F extends Fields> = { readonly [Name in keyof F]: F[Name]["read"] };

type Defaulted<F extends Fields> = {
  [Name in keyof F]: F[Name]["hasDefault"] extends true ? Name : never;
}[keyof F];

/** A message or struct to encode. */
export type Encoded<F extends Fields> = {
  readonly [Name in Exclude<keyof F, Defaulted<F>>]: F[Name]["written"];
} & { readonly [Name in Defaulted<F>]?: F[Name]["written"] };
