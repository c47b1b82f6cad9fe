import type { Mutant } from "../mutant.ts";

/**
 * Bugs in the paths of writes, reads and retention that were chosen without knowledge of the
 * simulation. Those that the level `all` misses in its first 40 seeds name a test.
 */
export const PLANTED_BLIND: readonly (Mutant & { readonly test?: string })[] = [
  {
    id: "a producer takes every refused batch for not stored",
    path: "packages/client/src/produce/core/produce-lane.ts",
    find: "}\n    if (error.outcomeUnknown) batch.mayBeStored = true;",
    replace: "}",
  },
  {
    id: "a duplicate does not wait for its original's commit",
    path: "packages/partition/src/io/appender.ts",
    find: "pending === undefined || pending.isAcknowledged",
    replace: "true",
  },
  {
    id: "a deposed leader remembers the sequences that it proposed",
    test: "packages/partition/src/io/produce.test.ts",
    path: "packages/partition/src/io/parts/producers.ts",
    find: "this.table.dropProposed();",
    replace: "",
  },
  {
    id: "a checkpoint counts as covering the writes that arrived during it",
    path: "packages/log-store/src/io/group-writer.ts",
    find: "this.#dirtyFrom = this.#dirtyAfter;",
    replace: "this.#dirtyFrom = undefined;",
  },
  {
    id: "a subscription misses what changes during its read",
    test: "packages/services/src/sessions.test.ts",
    path: "packages/services/src/fetch/consume-session.ts",
    find: "subscription.hasChanged = true;",
    replace: "",
  },
  {
    id: "a feed that changes its route drops its unread batches",
    test: "test/simulated/nearest-replica.test.ts",
    path: "packages/client/src/fetch/fetcher.ts",
    find: "this.#unsubscribe(feed);\n    feed.follower = follower;",
    replace: "this.#detach(feed);\n    feed.follower = follower;",
  },
  {
    id: "a read loses the joined batches after an aborted one",
    path: "packages/partition/src/core/without-aborted.ts",
    find: "else if (keptFrom < element.length) batches.push(element.subarray(keptFrom));",
    replace: "",
  },
  {
    id: "retention by size counts the segment that it deletes",
    path: "packages/partition/src/core/retention.ts",
    find: "&& sizeBytes >= policy",
    replace: "&& sizeBytes + segment.sizeBytes >= policy",
  },
  {
    id: "retention deletes records that a queue or the archive holds",
    test: "packages/queues/src/io/queue-part.test.ts",
    path: "packages/partition/src/io/parts/log-start.ts",
    find: "Math.min(this.#others.firstNeededOffset(), this.#others.firstHeldOffset())",
    replace: "this.#others.firstNeededOffset()",
  },
  {
    id: "expired segments go before a snapshot covers them",
    test: "packages/log-store/src/io/log-store.test.ts",
    path: "packages/log-store/src/io/group-log.ts",
    find: "(isBelowStart && lastIndex < keptFromIndex)",
    replace: "isBelowStart",
  },
];
