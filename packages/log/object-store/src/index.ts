export { listAll } from "./io/list-all.ts";
/** @internal For tests and simulations. */
export { MemoryObjectStore } from "./io/memory-object-store.ts";
export { RetryingObjectStore } from "./io/retrying-object-store.ts";
export type { ByteRange, ListedObject, ListingOptions, ObjectStore } from "./ports/object-store.ts";
export { UNFINISHED_PREFIX } from "./ports/object-store.ts";
export { StoreFailure, type StoreTrouble } from "./ports/store-failure.ts";
export {
  parseStoreUrl,
  type S3Address,
  type S3Location,
  type StoreAddress,
} from "./ports/store-address.ts";
