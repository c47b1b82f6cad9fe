/** Registered, because `@stratalog/client/postgres` may have another copy of this module. */
const TAKES_SOME_KEYS = Symbol.for("stratalog.takesSomeKeys");

/**
 * Marks an `advanceAll` that leaves the positions alone which it is not given. Any other gets all
 * keys in each call, because it may keep the positions in one document and replace that.
 */
export function takingSomeKeys<AdvanceAll extends object>(advanceAll: AdvanceAll): AdvanceAll {
  return Object.assign(advanceAll, { [TAKES_SOME_KEYS]: true });
}

/** Whether a store's `advanceAll` has that mark. */
export function takesSomeKeys(store: { readonly advanceAll?: object }): boolean {
  return store.advanceAll !== undefined && TAKES_SOME_KEYS in store.advanceAll;
}
