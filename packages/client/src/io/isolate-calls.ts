import { AsyncResource } from "node:async_hooks";

const RESOURCE_TYPE = "StratalogHandler";
const CAN_INHERIT = canInherit();

/**
 * Makes every call of a handler start in the asynchronous context that is current now. What one
 * call sets with `AsyncLocalStorage.enterWith` reaches neither the next call nor the caller.
 *
 * Before Node 24, `enterWith` writes to the current resource, so each call needs its own. An object
 * that inherits from one resource serves as well as a new one, at a fraction of the cost.
 */
export function isolateCalls<Args extends unknown[], Result>(
  handler: (...args: Args) => Result,
): (...args: Args) => Result {
  const origin = new AsyncResource(RESOURCE_TYPE);
  const resource = CAN_INHERIT ? heirsOf(origin) : () => origin;
  return (...args) => resource().runInAsyncScope(handler, undefined, ...args);
}

/** Makes objects that inherit from a resource. V8 inlines a constructor, but not `Object.create`. */
function heirsOf(resource: AsyncResource): () => AsyncResource {
  class Heir {}
  Object.setPrototypeOf(Heir.prototype, resource);
  return () => new Heir() as AsyncResource;
}

/**
 * False in a runtime whose resources keep their context in a private field. There `enterWith` does
 * not change the resource, so all calls can share one.
 */
function canInherit(): boolean {
  try {
    return heirsOf(new AsyncResource(RESOURCE_TYPE))().runInAsyncScope(() => true);
  } catch {
    return false;
  }
}
