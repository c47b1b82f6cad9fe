import { setMaxListeners } from "node:events";
import { listAll, type ListedObject, type ObjectStore } from "@stratalog/object-store";

const PARALLEL_DELETES = 16;

/**
 * Deletes the objects under `prefix` that `isObsolete` picks, in name order, until it says "stop".
 */
export async function removeObjects(
  store: ObjectStore,
  signal: AbortSignal,
  prefix: string,
  isObsolete: (object: ListedObject) => boolean | "stop" = () => true,
): Promise<void> {
  // Each request adds an abort listener, and Node prints a warning above ten.
  setMaxListeners(0, signal);
  const names: string[] = [];
  const flush = () => Promise.all(names.splice(0).map((name) => store.delete(name, signal)));
  for await (const object of listAll(store, prefix, { signal })) {
    const verdict = isObsolete(object);
    if (verdict === "stop") break;
    if (verdict && names.push(object.name) === PARALLEL_DELETES) await flush();
  }
  await flush();
}
