import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import process from "node:process";

const RESOURCE_TYPE = "StratalogHandler";
const IS_BEFORE_NODE_24 = Number.parseInt(process.versions.node, 10) < 24;
// Before Node 24, the trial in `keepsEntered` would slow down every promise of the process.
const NEEDS_OWN_RESOURCE = IS_BEFORE_NODE_24 ? canInherit() : keepsEntered();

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
  if (!NEEDS_OWN_RESOURCE) return (...args) => origin.runInAsyncScope(handler, undefined, ...args);
  const resource = IS_BEFORE_NODE_24
    ? heirsOf(origin)
    : () => origin.runInAsyncScope(() => new AsyncResource(RESOURCE_TYPE));
  return (...args) => resource().runInAsyncScope(handler, undefined, ...args);
}

/** Makes objects that inherit from a resource. V8 inlines a constructor, but not `Object.create`. */
function heirsOf(resource: AsyncResource): () => AsyncResource {
  class Heir {}
  Object.setPrototypeOf(Heir.prototype, resource);
  return () => new Heir() as AsyncResource;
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
