import type { Mutant } from "../mutant.ts";

const WITNESS = "packages/server/controller/src/formation/witness.ts";
const AUDIT = "packages/server/replicas/src/audit/log-audit.ts";

/** Each takes away one cure for disks that go back in time: the suite `rollback`. */
export const PLANTED_IN_ROLLBACK: readonly Mutant[] = [
  {
    id: "a witness accepts a peer that shows less",
    path: WITNESS,
    find: "mark === undefined || !showsLess(hello, mark)",
    replace: "true",
  },
  {
    id: "older copies that are refused elect each other",
    path: WITNESS,
    find: "if (this.#refusing.size > 0)",
    replace: "if (false)",
  },
  {
    id: "marks are not passed on",
    path: "packages/server/controller/src/formation/confirmation-gossip.ts",
    find: "...this.#passedMarks(),",
    replace: "",
  },
  {
    id: "committed entries match by definition",
    path: "packages/log/raft-host/src/io/create-node.ts",
    find: "verifyCommitted: true",
    replace: "verifyCommitted: false",
  },
  {
    id: "entries of equal terms count as equal",
    path: AUDIT,
    find: "&& differ(own, theirs)",
    replace: "&& false",
  },
  {
    id: "a replica that has missed tombstones goes on",
    path: AUDIT,
    find: "offset < tombstones.removedBelow",
    replace: "false",
  },
  {
    id: "repair deletes the files of a contradicting replica",
    path: "packages/log/log-store/src/io/groups/group-table.ts",
    find: "options.keep === true || isContradiction(damage)",
    replace: "false",
  },
  {
    id: "the metadata of a forked controller stays in use",
    path: "packages/server/controller/src/controller-group.ts",
    find: "if (isContradiction(reason))",
    replace: "if (false)",
  },
];
