export { DEADLINES } from "./deadlines.ts";
export { ManualTime, settle } from "./manual-time.ts";
export { MemoryKeyValueStore } from "./memory-key-value-store.ts";
export { ERROR_CODES } from "../error-codes.ts";
export { runsOn } from "./runs-on.ts";
export { rewindTestRandom, TEST_SEED_MAX, testRandom, testSeed, testSeeds } from "./test-seed.ts";
export { postponeTimers } from "./postpone-timers.ts";
export { until } from "./until.ts";
