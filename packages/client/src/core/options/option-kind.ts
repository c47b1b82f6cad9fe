import { builtInClassOf } from "../serdes/json-form.ts";

/** Which values an option accepts. */
export interface OptionKind {
  /** Description for messages, after "it may be", and for docs/reference/client-options.md. */
  readonly allowed: string;
  readonly accepts: (value: unknown) => boolean;
  /**
   * The accepted form of a value that has one evident meaning, such as a number in a text; null
   * when the value means "left out". Undefined when it has no evident meaning.
   */
  readonly convert?: (value: unknown) => unknown;
  /** For a list: the kind of its elements. */
  readonly element?: OptionKind;
}

export const aText: OptionKind = {
  allowed: "a string",
  accepts: (value) => typeof value === "string",
};

/** The name of a group, an instance or a client, which programs also take from a counter. */
export const aName: OptionKind = {
  ...aText,
  convert: (value) => (Number.isSafeInteger(value) ? String(value) : undefined),
};

export const flag: OptionKind = orForms(
  { allowed: "true or false", accepts: (value) => typeof value === "boolean" },
  ["true", true],
  [1, true],
  ["false", false],
  [0, false],
  ["", null],
);

export const aFunction: OptionKind = {
  allowed: "a function",
  accepts: (value) => typeof value === "function",
};

/** A number in a range, both ends included. */
export function numberFrom(min: number, max = Number.POSITIVE_INFINITY): OptionKind {
  return {
    allowed: Number.isFinite(max)
      ? `a number from ${min} to ${max}`
      : `a number of at least ${min}`,
    accepts: (value) => typeof value === "number" && value >= min && value <= max,
    convert(value) {
      if (value === false || (typeof value === "string" && value.trim() === "")) return null;
      return typeof value === "string" || typeof value === "bigint" ? Number(value) : undefined;
    },
  };
}

/** The same for what goes on the wire as an integer, which would drop a fraction in silence. */
export function wholeNumberFrom(min: number, max = Number.POSITIVE_INFINITY): OptionKind {
  const kind = numberFrom(min, max);
  return {
    ...kind,
    allowed: kind.allowed.replace("a number", "an integer"),
    accepts: (value) => kind.accepts(value) && Number.isSafeInteger(value),
  };
}

/** A kind with further values that stand for accepted ones. */
export function orForms(
  kind: OptionKind,
  ...forms: readonly (readonly [given: unknown, meant: unknown])[]
): OptionKind {
  const meanings = new Map(forms);
  return {
    ...kind,
    convert: (value) => (meanings.has(value) ? meanings.get(value) : kind.convert?.(value)),
  };
}

/** A string that matches a pattern. */
export function textMatching(pattern: RegExp, allowed: string): OptionKind {
  return { allowed, accepts: (value) => typeof value === "string" && pattern.test(value) };
}

/** One of the given words. */
export function oneOf(...words: readonly string[]): OptionKind {
  return {
    allowed: words.map((word) => `"${word}"`).join(" or "),
    accepts: (value) => words.some((word) => word === value),
  };
}

export function listOf(kind: OptionKind, allowed: string): OptionKind {
  const convertItem = (item: unknown): unknown =>
    kind.accepts(item) ? item : kind.convert?.(item);
  return {
    allowed,
    element: kind,
    accepts: (value) => Array.isArray(value) && value.every(kind.accepts),
    convert: (value) =>
      Array.isArray(value) || builtInClassOf(value) === "Set"
        ? Array.from(value as Iterable<unknown>, convertItem)
        : undefined,
  };
}

/** An object with the given methods, or a class with static ones; other fields are not checked. */
export function objectWith(allowed: string, ...methods: readonly string[]): OptionKind {
  return {
    allowed,
    accepts: (value) =>
      (typeof value === "function" ? methods.length > 0 : typeof value === "object") &&
      value !== null &&
      methods.every((name) => typeof Reflect.get(value as object, name) === "function"),
  };
}

/** A value that is checked where it is used. */
export function checkedLater(allowed: string): OptionKind {
  return { allowed, accepts: () => true };
}

export const signal = objectWith("an AbortSignal", "addEventListener");

/** A value of any of the given kinds. */
export function either(...kinds: readonly OptionKind[]): OptionKind {
  return {
    allowed: kinds.map(({ allowed }) => allowed).join(", or "),
    accepts: (value) => kinds.some((kind) => kind.accepts(value)),
    convert: (value) =>
      kinds.map((kind) => kind.convert?.(value)).find((meant) => meant !== undefined),
  };
}

/** A place in partitions: one of the given words, or an object with just one of the given fields. */
export function placeOf(words: readonly string[], fields: readonly string[]): OptionKind {
  const named = [...words.map((word) => `"${word}"`), ...fields.map((field) => `{ ${field} }`)];
  return {
    allowed: `${named.join(" or ")}, without further fields`,
    accepts(value) {
      if (typeof value !== "object" || value === null) return words.some((word) => word === value);
      // A further field, such as a partition beside an offset, would be ignored.
      const [field = "", ...others] = Object.keys(value);
      const isSet = (Reflect.get(value, field) ?? undefined) !== undefined;
      return fields.includes(field) && isSet && others.length === 0;
    },
  };
}
