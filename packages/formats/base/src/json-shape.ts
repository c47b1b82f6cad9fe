import { decodeUtf8Strict, encodeUtf8 } from "./text.ts";

/** Validates a JSON value and gives it a type, without a cast. */
export interface Shape<T> {
  /** Returns the value, or throws a {@link ShapeError} with the path of the first problem. */
  read(value: unknown, path: string): T;
  readonly isOptional?: boolean;
}

/** A field that may be absent. */
export interface OptionalShape<T> extends Shape<T> {
  readonly isOptional: true;
}

/** The type of the values that a shape accepts. */
export type Shaped<S> = S extends Shape<infer T> ? T : never;

type Fields = Readonly<Record<string, Shape<unknown>>>;
type ObjectOf<F extends Fields> = {
  readonly [K in keyof F as F[K] extends OptionalShape<unknown> ? never : K]: Shaped<F[K]>;
} & {
  readonly [K in keyof F as F[K] extends OptionalShape<unknown> ? K : never]?: Shaped<F[K]>;
};
type TaggedOf<M extends Readonly<Record<string, Shape<object>>>> = {
  [K in keyof M & string]: { readonly type: K } & Shaped<M[K]>;
}[keyof M & string];

/** A value does not have its shape. */
export class ShapeError extends Error {
  override readonly name = "ShapeError";
  /** The value has a version, type or field that only a later release can know. */
  readonly isLater: boolean;

  constructor(
    message: string,
    options: { readonly cause?: unknown; readonly isLater?: boolean } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.isLater = options.isLater ?? false;
  }
}

function fail(path: string, expected: string, isLater = false): never {
  throw new ShapeError(`${path === "" ? "value" : path}: expected ${expected}`, { isLater });
}

function readObject(value: unknown, path: string): Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) fail(path, "an object");
  // Checked above. From here on only own properties are read.
  return value as Readonly<Record<string, unknown>>;
}

function own(object: Readonly<Record<string, unknown>>, key: string): unknown {
  return Object.hasOwn(object, key) ? object[key] : undefined;
}

const text: Shape<string> = {
  read: (value, path) => (typeof value === "string" ? value : fail(path, "a string")),
};

const flag: Shape<boolean> = {
  read: (value, path) => (typeof value === "boolean" ? value : fail(path, "true or false")),
};

function integer(
  min: number = Number.MIN_SAFE_INTEGER,
  max: number = Number.MAX_SAFE_INTEGER,
): Shape<number> {
  return {
    read(value, path) {
      const fits = Number.isSafeInteger(value) && Number(value) >= min && Number(value) <= max;
      return fits ? Number(value) : fail(path, `an integer from ${min} to ${max}`);
    },
  };
}

/** The version of a layout. This build reads all versions up to `max`. */
function version(max: number): Shape<number> {
  const known = integer(1);
  return {
    read(value, path) {
      const found = known.read(value, path);
      return found <= max ? found : fail(path, `version ${max} or older, found ${found}`, true);
    },
  };
}

/** One of these texts. Any other text counts as written by a later release. */
function oneOf<const T extends string>(values: readonly T[]): Shape<T> {
  return {
    read: (value, path) =>
      values.find((allowed) => allowed === value) ??
      fail(path, `one of ${values.join(", ")}`, typeof value === "string"),
  };
}

function list<T>(of: Shape<T>): Shape<readonly T[]> {
  return {
    read(value, path) {
      if (!Array.isArray(value)) fail(path, "a list");
      return value.map((item: unknown, index) => of.read(item, `${path}[${index}]`));
    },
  };
}

/** An object used as a map from texts to values of one shape. */
function map<T>(of: Shape<T>): Shape<ReadonlyMap<string, T>> {
  return {
    read: (value, path) =>
      new Map(
        Object.entries(readObject(value, path)).map(([key, item]) => [
          key,
          of.read(item, `${path}.${key}`),
        ]),
      ),
  };
}

function object<F extends Fields>(fields: F): Shape<ObjectOf<F>> {
  const entries = Object.entries(fields);
  return {
    read(value, path) {
      const source = readObject(value, path);
      const result: Record<string, unknown> = {};
      for (const [key, field] of entries) {
        const item = own(source, key);
        if (item === undefined && field.isOptional === true) continue;
        result[key] = field.read(item, `${path}.${key}`);
      }
      // The shapes have validated every field above.
      return result as ObjectOf<F>;
    },
  };
}

/**
 * An object with exactly these fields, for stored data: ignoring a field of a later release would
 * lose it with the next snapshot. The fields `type` and `version` are always allowed, since other
 * shapes check them.
 */
function exact<F extends Fields>(fields: F): Shape<ObjectOf<F>> {
  const known = new Set([...Object.keys(fields), "type", "version"]);
  const loose = object(fields);
  return {
    read(value, path) {
      const result = loose.read(value, path);
      for (const key of Object.keys(readObject(value, path))) {
        if (!known.has(key)) fail(`${path}.${key}`, "no such field", true);
      }
      return result;
    },
  };
}

function optional<T>(of: Shape<T>): OptionalShape<T> {
  return { isOptional: true, read: (value, path) => of.read(value, path) };
}

/**
 * A union whose variants differ in the field `type`. Unknown types are refused, because a replica
 * that skipped a record would differ from the others.
 */
function tagged<M extends Readonly<Record<string, Shape<object>>>>(
  variants: M,
): Shape<TaggedOf<M>> {
  return {
    read(value, path) {
      const type = own(readObject(value, path), "type");
      if (typeof type !== "string" || !Object.hasOwn(variants, type)) {
        const isLater = typeof type === "string";
        fail(`${path}.type`, `one of ${Object.keys(variants).join(", ")}`, isLater);
      }
      const fields = variants[type]?.read(value, path);
      // The variant's shape has validated the fields.
      return { type, ...fields } as unknown as TaggedOf<M>;
    },
  };
}

/**
 * Reads a value with `of` and converts it, for instance to a branded type. `convert` throws to
 * refuse the value; the error then names `expected`.
 */
function converted<A, B>(of: Shape<A>, convert: (value: A) => B, expected: string): Shape<B> {
  return {
    read(value, path) {
      const plain = of.read(value, path);
      try {
        return convert(plain);
      } catch (cause) {
        throw new ShapeError(`${path}: expected ${expected}`, { cause });
      }
    },
  };
}

/** All shapes. */
export const shape = {
  text,
  flag,
  integer,
  version,
  oneOf,
  list,
  map,
  object,
  exact,
  optional,
  tagged,
  converted,
};

export type JsonDecoding<T> = { readonly ok: true; readonly value: T } | JsonRefusal;

/** Why bytes do not contain the expected value. */
export interface JsonRefusal {
  readonly ok: false;
  readonly reason: string;
  /** The bytes seem to come from a later release, so they may be undamaged. */
  readonly isLater?: boolean;
}

/** Decodes UTF-8 JSON with a shape; returns a refusal instead of throwing. */
export function decodeJson<T>(bytes: Uint8Array, of: Shape<T>): JsonDecoding<T> {
  const source = decodeUtf8Strict(bytes);
  if (source === undefined) return { ok: false, reason: "not UTF-8" };
  try {
    return { ok: true, value: of.read(JSON.parse(source), "") };
  } catch (error) {
    if (error instanceof ShapeError) {
      return { ok: false, reason: error.message, isLater: error.isLater };
    }
    if (!(error instanceof SyntaxError)) throw error;
    // The parser's message may quote the text, which may hold secrets.
    const position = / at position \d+/.exec(error.message)?.[0] ?? "";
    return { ok: false, reason: `not JSON${position}` };
  }
}

export function encodeJson(value: unknown): Uint8Array {
  return encodeUtf8(JSON.stringify(value));
}
