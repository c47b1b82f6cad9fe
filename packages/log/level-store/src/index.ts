export { LevelKeyValueStore } from "./level-key-value-store.ts";
export { hasListedLock } from "./listed-lock.ts";
