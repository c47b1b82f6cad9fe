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
  return (...args) => {
    const resource = CAN_INHERIT ? heirOf(origin) : origin;
    return resource.runInAsyncScope(handler, undefined, ...args);
  };
}

function heirOf(resource: AsyncResource): AsyncResource {
  return Object.create(resource) as AsyncResource;
}

/**
 * False in a runtime whose resources keep their context in a private field. There `enterWith` does
 * not change the resource, so all calls can share one.
 */
function canInherit(): boolean {
  try {
    return heirOf(new AsyncResource(RESOURCE_TYPE)).runInAsyncScope(() => true);
  } catch {
    return false;
  }
}
