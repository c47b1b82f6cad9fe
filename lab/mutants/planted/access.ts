import type { Mutant } from "../mutant.ts";

/** Bugs in users and rights, the suite `access`. */
export const PLANTED_IN_ACCESS: readonly Mutant[] = [
  {
    id: "a grant matches without the kind of resource",
    path: "packages/cores/access/src/core/grant-index.ts",
    find: "const patterns = this.#patterns[resource][right];",
    replace: "const patterns = this.#patterns[resource][right] ?? this.#patterns.topic[right];",
  },
  {
    id: "a prefix is compared the wrong way round",
    path: "packages/cores/access/src/core/grant-index.ts",
    find: "name.startsWith(prefix)",
    replace: "prefix.startsWith(name)",
  },
  {
    id: "a name counts as a prefix",
    path: "packages/cores/access/src/core/grant-index.ts",
    find: "patterns.names.add(pattern)",
    replace: "patterns.prefixes.push(pattern)",
  },
  {
    id: "the epoch of a password is not compared",
    path: "packages/cores/access/src/core/identity.ts",
    find: "credential.epoch === user.epoch",
    replace: "true",
  },
  {
    id: "a disabled user stays valid",
    path: "packages/cores/access/src/core/identity.ts",
    find: " || !user.isEnabled",
    replace: "",
  },
  {
    id: "a revoked token stays valid",
    path: "packages/cores/access/src/core/identity.ts",
    find: "user.tokens.some(({ id }) => id === credential.id)",
    replace: "true",
  },
  {
    id: "writers may delete records",
    path: "packages/cores/access/src/core/needs.ts",
    find: 'deleteRecords: need("manage"',
    replace: 'deleteRecords: need("write"',
  },
  {
    id: "cached rights outlast a change",
    path: "packages/server/services/src/access/access.ts",
    find: "this.#rights = new WeakMap();",
    replace: "",
  },
  {
    id: "the stream of a member joins without a check",
    path: "packages/server/services/src/groups/guarded-session.ts",
    find: "if (error !== undefined) throw error;",
    replace: "",
  },
  {
    id: "a topic is looked up before the check",
    path: "packages/server/services/src/topics/partition-finder.ts",
    find: "this.#access.demand(principal, operation, topic);",
    replace:
      "this.#replicas.lookup(topic, partition); this.#access.demand(principal, operation, topic);",
  },
  {
    id: "the id of a hidden topic gives its name",
    path: "packages/server/gateways/src/kafka/visible-topic.ts",
    find: "? name : undefined",
    replace: "? name : name",
  },
];
