import { type Shaped, shape } from "@stratalog/base";

/** Limits per second: bytes for `produce` and `fetch`, calls for `requests`. */
export type Rate = "produce" | "fetch" | "requests";

const limitShape = shape.optional(shape.integer(0));

/** The stored form of a quota. */
export const quotaShape = shape.exact({
  produce: limitShape,
  fetch: limitShape,
  requests: limitShape,
  connections: limitShape,
});

/** The limits of one user on each broker: the three rates, and open connections. */
export type Quota = Shaped<typeof quotaShape>;

/** Sets the limits that `change` has, and removes those that it sets to 0. */
export function changedQuota(quota: Quota, change: Quota): Quota {
  return Object.fromEntries(Object.entries({ ...quota, ...change }).filter(([, max]) => max > 0));
}
