import type { Resource, Right } from "./grant.ts";
import type { Rate } from "./quota.ts";

/** What a caller must have for an operation, and which quotas slow it. */
export interface Need {
  /** Absent: every user may do it. */
  readonly right?: Right;
  readonly resource: Resource;
  /** The right on any one name is enough. */
  readonly isOnAnyName?: boolean;
  /** A client may do it before it has logged in. */
  readonly isPublic?: boolean;
  readonly slowedBy: readonly Rate[];
}

function need(right: Right, resource: Resource, slowedBy: readonly Rate[] = ["requests"]): Need {
  return { right, resource, slowedBy };
}

const ANY_USER: Need = { resource: "cluster", slowedBy: ["requests"] };
/** A member must not lose its partitions, or its progress, to a quota. */
const NEVER_SLOWED: readonly Rate[] = [];

const TABLE = {
  /** Health, versions and the steps of a login. */
  connect: { resource: "cluster", isPublic: true, slowedBy: NEVER_SLOWED },
  findBrokers: ANY_USER,
  /** One's own user, password and tokens. */
  ownAccess: ANY_USER,

  /** An expected revision needs `fetch` besides, because its refusal tells the actual one. */
  produce: need("write", "topic", ["requests", "produce"]),
  initProducer: { ...need("write", "topic"), isOnAnyName: true },
  fetch: need("read", "topic", ["requests", "fetch"]),
  /** Partitions, leaders, offsets and settings. Lists leave out the other topics. */
  describeTopic: need("describe", "topic"),
  createTopic: need("manage", "topic"),
  alterTopic: need("manage", "topic"),
  /** Also erasure marks, which need `produce` besides. */
  deleteRecords: need("manage", "topic"),
  importRecords: need("manage", "topic", ["requests", "produce"]),
  /** Also a restore. One under another name needs `fetch` besides, and `createTopic` there. */
  deleteTopic: need("manage", "topic"),
  /** A deep check downloads the whole archive, which no quota counts. */
  verifyArchive: need("manage", "topic"),

  findCoordinator: need("describe", "group", NEVER_SLOWED),
  /** Also heartbeats and leaving. Each subscribed topic needs `fetch` besides. */
  joinGroup: need("read", "group", NEVER_SLOWED),
  /** Each topic needs `fetch` besides. */
  commitOffsets: need("read", "group", NEVER_SLOWED),
  /** Topics without `describeTopic` are left out. */
  fetchOffsets: need("describe", "group", NEVER_SLOWED),
  /** Lists leave out the other groups. Topics without `describeTopic` are left out. */
  describeGroup: need("describe", "group"),
  /** Its settings. */
  alterGroup: need("manage", "group"),
  deleteOffsets: need("manage", "group"),
  deleteGroup: need("manage", "group"),

  // The owner of an unnamed transactional id needs none of these rights.
  findTransactionCoordinator: need("describe", "transaction", NEVER_SLOWED),
  /** Also its batches. Each added topic needs `produce` besides, and each group `commitOffsets`. */
  beginTransaction: need("write", "transaction"),
  /** Also its offsets, and an operator's abort. Readers wait for it, so no quota may delay it. */
  endTransaction: need("write", "transaction", NEVER_SLOWED),
  /** Lists leave out the other ids. Topics without `describeTopic` are left out. */
  describeTransaction: need("describe", "transaction"),

  // The rights on a queue are those on the group of its name. Its topic needs `fetch` besides.
  takeJobs: need("read", "group", ["requests", "fetch"]),
  /** Also renewals: a worker must not lose its locks, or its work, to a quota. */
  settleJobs: need("read", "group", NEVER_SLOWED),
  /** Settings and counts; `describeTopic` is enough besides. Lists leave out the other queues. */
  describeQueue: need("describe", "group"),
  /** Peek, revive, cancel, and read results. */
  handleJobs: need("read", "group"),
  /** Create, change, purge, reset and delete. */
  manageQueue: need("manage", "group"),

  /** Replicas, disks, settings of brokers, and metrics. */
  describeCluster: need("describe", "cluster"),
  /** Upgrades, drains, elections, repairs, scrubs, moves and their throttles. */
  manageCluster: need("manage", "cluster"),
  /** Users, rights, tokens, quotas and the mode. A quota must not hinder its own removal. */
  manageAccess: need("manage", "cluster", NEVER_SLOWED),
} satisfies Record<string, Need>;

/** Something that a client can ask for. Every method of every gateway declares one. */
export type Operation = keyof typeof TABLE;

/** The one table of needs, for all gateways. */
export const NEEDS: Readonly<Record<Operation, Need>> = TABLE;
