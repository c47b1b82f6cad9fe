import { CodedError } from "@stratalog/base";
import type { AnySerde } from "./serde.ts";

/** Registered, because the SDK of a test cluster is another copy of this module. */
const NON_NULL = Symbol.for("stratalog.nonNull");

/** A serde that {@link nonNull} has returned. */
export type NonNullSerde<Given> = Given & {
  /** Exists only in the type, and makes the `Null` parameter of records and jobs `never`. */
  readonly "~null"?: readonly [never];
};

/**
 * Declares that values are never null, so that `record.value` and `job.value` need no null check.
 * Writing null with this serde fails with SERDE_FAILED. So does accessing a null value that another
 * writer has stored.
 */
export function nonNull<Given extends AnySerde>(serde: Given): NonNullSerde<Given> {
  const methods = ["serialize", "deserialize"].flatMap((name) => {
    const method: unknown = Reflect.get(Object(serde) as object, name);
    if (typeof method !== "function") return [];
    // The serde may be an instance of a class, and the function may have the marks of a schema.
    return [[name, Object.assign(method.bind(serde) as object, method)] as const];
  });
  if (methods.length === 0) {
    throw new CodedError("INVALID_CONFIG", "nonNull: pass a serde, as in nonNull(json())");
  }
  return { ...serde, ...Object.fromEntries(methods), [NON_NULL]: true } as NonNullSerde<Given>;
}

/** Whether a serde comes from `nonNull`. */
export function isNonNull(serde: object | undefined): boolean {
  return (serde as { readonly [NON_NULL]?: boolean } | undefined)?.[NON_NULL] === true;
}

/** Undoes `nonNull`. */
export function nullable<Given extends object>(serde: Given): Given {
  return isNonNull(serde) ? { ...serde, [NON_NULL]: false } : serde;
}

/** Returns a key or value. Throws SERDE_FAILED if it is null and its serde forbids that. */
export function checkNull<T>(field: T, serde: object | undefined): T {
  if (field !== null || !isNonNull(serde)) return field;
  throw new CodedError("SERDE_FAILED", "a nonNull serde does not accept a null or missing value");
}
