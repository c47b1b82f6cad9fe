import type { Mutant } from "../mutant.ts";

/** Bugs where two features meet, which the level `all` must find without a script for them. */
export const PLANTED_TOGETHER: readonly Mutant[] = [
  {
    id: "a transform keeps its states across a rewind",
    path: "packages/client/src/transactions/transform.ts",
    find: "      states?.owned.drop(position);\n",
    replace: "",
  },
  {
    id: "states expire during a backlog",
    path: "packages/client/src/transactions/deadline-watch.ts",
    find: "?.passed ?? 0) >= end",
    replace: "?.passed ?? 0) >= 0",
  },
  {
    id: "a deadline does not wait for the backlog of the transform in front",
    path: "packages/client/src/transactions/front-wait.ts",
    find: "names.flatMap(() => names)",
    replace: "names.slice(0, 0)",
  },
  {
    id: "a deadline does not wait for the deadlines of the transform in front",
    path: "packages/client/src/transactions/front-wait.ts",
    find: "Infinity : progress.nextExpiryMs",
    replace: "Infinity : Infinity",
  },
  {
    id: "the inputs of a join take turns in the order of their arrival",
    path: "packages/client/src/transactions/new-transform.ts",
    find: "timeMsOf: recordTimeMs",
    replace: "timeMsOf: (record) => record.position",
  },
  {
    id: "a queue holds every record on followers",
    path: "packages/features/queues/src/io/queue-part.ts",
    find: "isLeader && !replication.isLeaderReady",
    replace: "!replication.isLeaderReady",
  },
  {
    id: "a client stays with an entry that is cut off",
    path: "packages/client/src/connection/router.ts",
    find: "this.#redialled.get(name) ?? this.#pool.get(name)",
    replace: "this.#pool.get(name)",
  },
  {
    id: "the objects of deleted records are not kept for their time",
    path: "packages/features/archive/src/io/sweeper.ts",
    find: "obsoleteEndOf({ ...state, startOffset })",
    replace: "obsoleteEndOf(state)",
  },
  {
    id: "kept objects stay until the next deletion",
    path: "packages/features/archive/src/io/sweeper.ts",
    find: "if (this.#kept.isDue) this.repeat();",
    replace: "",
  },
  {
    id: "a leader deletes the records of a protected topic",
    path: "packages/server/services/src/topics/check-unprotected.ts",
    find: "isProtected(topic?.config ?? {})",
    replace: "false",
  },
  {
    id: "a restarted broker waits for no witness",
    path: "packages/server/controller/src/formation/witness-wait.ts",
    find: "stored.witnesses.map(",
    replace: "stored.witnesses.slice(0, 0).map(",
  },
  {
    id: "stored marks expose no older copy",
    path: "packages/server/controller/src/formation/stored-marks.ts",
    find: "this.#counts(mark) && showsLess(hello, mark)",
    replace: "false",
  },
  {
    id: "groups lose their offsets of a topic that can still be restored",
    path: "packages/server/coordinators/src/groups/groups-partition.ts",
    find: "if (!topic) this.#deletedTopics.add(topicId);",
    replace: "if (!topic || topic.deletion) this.#deletedTopics.add(topicId);",
  },
  {
    id: "a scrub saves no snapshot",
    path: "packages/server/replicas/src/scrub/scrub-run.ts",
    find: "await replica.saveSnapshot();",
    replace: "",
  },
  {
    id: "a whole batch is cut at its size",
    path: "packages/client/src/fetch/core/feed-inbox.ts",
    find: "size.isWhole ? first :",
    replace: "false ? first :",
  },
  {
    id: "the newest segment stays when its records are deleted",
    path: "packages/log/log-store/src/io/groups/group-log.ts",
    find: "isMostlyDeleted(newest, logStartOffset, limits)",
    replace: "false",
  },
  {
    id: "a projection applies a batch again after a lost answer",
    path: "packages/client/src/projections/store-transactions.ts",
    find: "Number(stored.offset) === move.from",
    replace: "move.from >= 0 && Number(stored.offset) >= move.from",
  },
  {
    id: "a projection overlooks that its database has gone back",
    path: "packages/client/src/projections/store-transactions.ts",
    find: "Number(stored.offset) === move.from",
    replace: "Number(stored.offset) <= move.from",
  },
  {
    id: "a merge does not wait for a quiet partition",
    path: "packages/client/src/fetch/core/feed-merge.ts",
    find: 'first.existedTo ? undefined : "ends"',
    replace: "first.existedTo ? undefined : undefined",
  },
  {
    id: "a low disk waits for the delay of compression",
    path: "packages/log/log-store/src/io/compression/log-compressor.ts",
    find: "(isDelayOver || isUrgent)",
    replace: "isDelayOver",
  },
  {
    id: "compression waits for room that only it can free",
    path: "packages/log/log-store/src/core/compression/compression-room.ts",
    find: "freeBytes - UNTOUCHED_SHARE * reserveBytes",
    replace: "freeBytes - 2 * reserveBytes",
  },
];
