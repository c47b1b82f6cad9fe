import type { Mutant } from "../mutant.ts";

const READER = "packages/log/partition/src/io/reader.ts";
const LEASE = "packages/log/partition/src/io/read-lease.ts";
const LEASES = "packages/server/replicas/src/hosting/read-leases.ts";
const ROUTES = "packages/client/src/fetch/follower-routes.ts";
const FOLLOWER_END = "readEnd(request, this.#state);\n    if (offset >= endOffset)";

/** Bugs in reads from followers. */
export const PLANTED_IN_FOLLOWERS: readonly Mutant[] = [
  {
    id: "a follower serves uncommitted records",
    path: READER,
    find: FOLLOWER_END,
    replace: `this.#state.transactions.open.size === 0 ? this.#state.log.nextOffset : ${FOLLOWER_END}`,
  },
  {
    id: "a follower ignores the stable offset",
    path: READER,
    find: FOLLOWER_END,
    replace: "this.#state.highWatermark;\n    if (offset >= endOffset)",
  },
  {
    id: "a follower serves aborted records",
    path: READER,
    find: "return this.#finishLocal(request, batches);",
    replace: "return this.#result(request, batches);",
  },
  {
    id: "a follower that is behind its reader reports the offset as out of range",
    path: READER,
    find: "if (offset >= endOffset)",
    replace:
      "if (offset > this.#state.log.nextOffset) throw offsetOutOfRange(this.#state, offset);\n" +
      "if (offset >= endOffset)",
  },
  {
    id: "the leader sends a reader on at its own end",
    path: READER,
    find: "readReplica: route }",
    replace: "readReplica: route, nextOffset: state.stableOffset }",
  },
  {
    id: "a lease never expires",
    path: LEASE,
    find: "offer.durationMs, () => this.end()",
    replace: "offer.durationMs, () => {}",
  },
  {
    id: "waiting readers do not hear that a lease has ended",
    path: LEASE,
    find: " = undefined;\n    this.#wakeReaders();",
    replace: " = undefined;",
  },
  {
    id: "a follower learns of a commit only with the next heartbeat",
    path: LEASES,
    find: "announceCommitsTo(lease.replica, true)",
    replace: "announceCommitsTo(lease.replica, false)",
  },
  {
    id: "the SDK waits for a silent follower",
    path: ROUTES,
    find: "      this.#leaveSilent();\n",
    replace: "",
  },
  {
    id: "the SDK never returns to its rack",
    path: ROUTES,
    find: "      this.#returnToRack();\n",
    replace: "",
  },
  {
    id: "the SDK repeats a record when it leaves a follower",
    path: ROUTES,
    find: "this.#options.reroute(feed);",
    replace: "feed.position = Math.max(0, feed.position - 1);\nthis.#options.reroute(feed);",
  },
  {
    id: "the SDK drops fetched batches when it leaves a follower",
    path: ROUTES,
    find: "this.#options.reroute(feed);",
    replace: "feed.generation++;\nthis.#options.reroute(feed);",
  },
];
