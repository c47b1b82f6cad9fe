import type { Mutant } from "../mutant.ts";

/**
 * Bugs in the paths of writes, reads and retention that were chosen without knowledge of the
 * simulation. Half of them escaped it at first, and led to new rules.
 */
export const PLANTED_BLIND: readonly Mutant[] = [
  {
    id: "a producer takes every refused batch for not stored",
    path: "packages/client/src/produce/core/batch-sequencer.ts",
    find: "if (error.outcomeUnknown) batch.mayBeStored = batch.hasStray = true;",
    replace: "",
  },
  {
    id: "a duplicate does not wait for its original's commit",
    path: "packages/log/partition/src/io/appender.ts",
    find: "pending === undefined || pending.isAcknowledged",
    replace: "true",
  },
  {
    id: "a deposed leader remembers the sequences that it proposed",
    path: "packages/log/partition/src/io/parts/producers.ts",
    find: "this.table.dropProposed();",
    replace: "",
  },
  {
    id: "a checkpoint counts as covering the writes that arrived during it",
    path: "packages/log/log-store/src/io/groups/group-writer.ts",
    find: "this.#dirtyFrom = this.#dirtyAfter;",
    replace: "this.#dirtyFrom = undefined;",
  },
  {
    id: "a subscription misses what changes during its read",
    path: "packages/server/services/src/fetch/consume-session.ts",
    find: "subscription.hasChanged = true;",
    replace: "",
  },
  {
    id: "a feed that changes its route drops its unread batches",
    path: "packages/client/src/fetch/fetcher.ts",
    find: "this.#unsubscribe(feed);\n    feed.follower = follower;",
    replace: "this.#detach(feed);\n    feed.follower = follower;",
  },
  {
    id: "a read loses the joined batches after an aborted one",
    path: "packages/log/partition/src/core/without-aborted.ts",
    find: "else if (keptFrom < element.length) batches.push(element.subarray(keptFrom));",
    replace: "",
  },
  {
    id: "retention by size counts the segment that it deletes",
    path: "packages/log/partition/src/core/retention.ts",
    find: "&& sizeBytes >= policy",
    replace: "&& sizeBytes + segment.sizeBytes >= policy",
  },
  {
    id: "retention deletes records that a queue or the archive holds",
    path: "packages/log/partition/src/io/parts/log-start.ts",
    find: "Math.min(this.#others.firstNeededOffset(), this.#others.firstHeldOffset())",
    replace: "this.#others.firstNeededOffset()",
  },
  {
    id: "expired segments go before a snapshot covers them",
    path: "packages/log/log-store/src/io/groups/group-log.ts",
    find: "(isBelowStart && lastIndex < keptFromIndex)",
    replace: "isBelowStart",
  },
];
