export {
  FlakyObjectStore,
  type FlakyStoreOptions,
  STORE_FAULTS,
  type StoreFault,
} from "./flaky-object-store.ts";
