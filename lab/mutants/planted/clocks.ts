import type { Mutant } from "../mutant.ts";

/** Ways to trust the wall clock, which the simulation of jumping clocks must find. */
export const PLANTED_IN_CLOCKS: readonly Mutant[] = [
  {
    id: "the deduplication window follows the wall clock",
    path: "packages/features/key-index/src/io/replica-index.ts",
    find: 'slowestWallMs(clock, windowMs, "ignored", earliestMs)',
    replace: "clock.wallMs()",
  },
  {
    id: "a boot with the clock ahead ends the deduplication window",
    path: "packages/features/key-index/src/io/replica-index.ts",
    find: '"ignored"',
    replace: '"counted"',
  },
  {
    id: "a clock that is set back stalls a backoff",
    path: "packages/features/queues/src/io/backoff-clock.ts",
    find: "Math.abs(movedMs) <",
    replace: "movedMs <",
  },
  {
    id: "a new leader ends backoffs by its own clock",
    path: "packages/features/queues/src/io/backoff-clock.ts",
    find: "this.#offsetMs = previousMs - nowMs;",
    replace: "",
  },
  {
    id: "locks follow the wall clock",
    path: "packages/features/queues/src/io/leader-queue.ts",
    find: "new DeadlineHeap({ clock,",
    replace: "new DeadlineHeap({ clock: { monotonicMs: () => clock.wallMs() },",
  },
];
