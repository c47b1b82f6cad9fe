import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";

const RESOURCE_TYPE = "StratalogHandler";
const NEEDS_OWN_RESOURCE = keepsEntered();

/**
 * Makes every call of a handler start in the asynchronous context that is current now. What one
 * call sets with `AsyncLocalStorage.enterWith` reaches neither the next call nor the caller.
 */
export function isolateCalls<Args extends unknown[], Result>(
  handler: (...args: Args) => Result,
): (...args: Args) => Result {
  const origin = new AsyncResource(RESOURCE_TYPE);
  if (!NEEDS_OWN_RESOURCE) return (...args) => origin.runInAsyncScope(handler, undefined, ...args);
  const resource = () => origin.runInAsyncScope(() => new AsyncResource(RESOURCE_TYPE));
  return (...args) => resource().runInAsyncScope(handler, undefined, ...args);
}

/** Whether a resource keeps what `enterWith` has set, as with `--no-async-context-frame`. */
function keepsEntered(): boolean {
  const storage = new AsyncLocalStorage<boolean>();
  const resource = new AsyncResource(RESOURCE_TYPE);
  resource.runInAsyncScope(() => storage.enterWith(true));
  const isKept = resource.runInAsyncScope(() => storage.getStore() === true);
  storage.disable();
  return isKept;
}
