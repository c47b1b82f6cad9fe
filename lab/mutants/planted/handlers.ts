import type { Mutant } from "../mutant.ts";

/** Bugs in the bookkeeping of `Consumer.run`, which its tests with killed members must find. */
export const PLANTED_IN_HANDLERS: readonly Mutant[] = [
  {
    id: "the record that is decoded ahead does not wait for the current one",
    path: "packages/client/src/groups/core/work-window.ts",
    find: 'if (this.#order === "partition") return this.#newest;',
    replace: "",
  },
  {
    id: "the end of a batch is committed while its last record runs",
    path: "packages/client/src/groups/core/work-window.ts",
    find: "if (offset <= this.#takenTo) return;",
    replace: "this.#doneTo = offset;",
  },
  {
    id: "a key is forgotten while its records still wait",
    path: "packages/client/src/groups/core/work-window.ts",
    find: "key !== undefined && follower === undefined",
    replace: "key !== undefined",
  },
];
