import { CodedError, decodeJson, encodeJson, type KeyValueStore, shape } from "@stratalog/base";

const KEY = "directory/starts";
const startsShape = shape.object({ startNumber: shape.integer(0) });

/** The number of the start after the last counted one, from 1. */
export async function nextStartNumber(store: KeyValueStore): Promise<number> {
  const bytes = await store.get(KEY);
  const decoded = bytes === undefined ? undefined : decodeJson(bytes, startsShape);
  if (decoded?.ok === false) {
    throw new CodedError("STORAGE_DAMAGED", `the number of the last start: ${decoded.reason}`);
  }
  return (decoded?.value.startNumber ?? 0) + 1;
}

/** Counts a start, durably before it resolves. */
export async function countStart(store: KeyValueStore): Promise<void> {
  const value = encodeJson({ startNumber: await nextStartNumber(store) });
  await store.write([{ type: "put", key: KEY, value }], { sync: true });
}
