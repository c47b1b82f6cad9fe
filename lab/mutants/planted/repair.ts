import type { Mutant } from "../mutant.ts";

/** Bugs in how the controller and the brokers move replicas, the suite `repair`. */
export const PLANTED_IN_REPAIR: readonly Mutant[] = [
  {
    id: "a joiner takes the metadata's list",
    path: "packages/server/replicas/src/hosting/start-replica.ts",
    find: "foundersOf(partition)",
    replace: "(partition.wanted ?? partition).replicas",
  },
  {
    id: "files are deleted when others are wanted",
    path: "packages/server/replicas/src/hosting/replica-plan.ts",
    find: "replicaOn(partition, broker)",
    replace: "replicaOn(partition.wanted ?? partition, broker)",
  },
  {
    id: "an epoch is used again",
    path: "packages/cores/metadata/src/core/commands/change-replicas.ts",
    find: "revision as ReplicaEpoch",
    replace: "foundersOf(set)[0].replicaEpoch",
  },
  {
    id: "the report of an old revision settles a change",
    path: "packages/cores/metadata/src/core/commands/change-replicas.ts",
    find: " || set.revision !== revision",
    replace: "",
  },
  {
    id: "the budget of copies never grows back",
    path: "packages/server/replicas/src/copy/copy-budget.ts",
    find: " + this.#busyLimit / RECOVERY_INTERVALS",
    replace: "",
  },
];
