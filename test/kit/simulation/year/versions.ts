import type { Stratalog } from "@stratalog/client";
import { DAY_MS } from "./topic-model.ts";

/** The topics of which each reader gets some. They keep all, a few days, and each key's newest. */
export const INPUTS = ["orders", "visits", "prices"] as const;
export const [ACCOUNTS, ACCOUNT_SNAPSHOTS] = ["accounts", "account-snapshots"];
export const [FURTHER_TOPIC, TENANT_PREFIX, RESULTS] = ["refunds", "tenant-", "results"];
export const QUEUE = "reports";

/** Adds a record's value to the state of its key. */
type Fold = (state: readonly number[] | undefined, value: number) => number[];

/** One release of the service. */
export interface Version {
  readonly name: string;
  readonly visitsRetentionMs: number;
  readonly attempts: number;
  /** What its groups and its projection read besides their topics of the first version. */
  readonly furtherTopics: readonly string[];
  /** The sign of the serials in its folds' states, which shows whose fold has made a state. */
  readonly sign: 1 | -1;
  readonly fold: Fold;
  readonly viewFold: (
    state: readonly number[] | undefined,
    record: { readonly value: number | null },
  ) => number[] | undefined;
}

export const FIRST: Version = {
  name: "version 1",
  visitsRetentionMs: 7 * DAY_MS,
  attempts: 3,
  furtherTopics: [],
  sign: 1,
  fold: (state = [], value) => [...state, value],
  viewFold: (state = [], { value }) => (value === null ? undefined : [...state, value]),
};

/** Its folds have another text and other results, but the same option `version`. */
export const SECOND: Version = {
  name: "version 2",
  visitsRetentionMs: 10 * DAY_MS,
  attempts: 5,
  furtherTopics: [FURTHER_TOPIC],
  sign: -1,
  fold: (state = [], value) => [...state, -value],
  viewFold: (state = [], { value }) => (value === null ? undefined : [...state, -value]),
};

/** The calls that the manual's programs make at each start. */
export async function makeStartupCalls(log: Stratalog, version: Version): Promise<void> {
  const compact = { "cleanup.policy": "compact" };
  const topics = [
    { name: "orders", partitions: 2 },
    { name: "visits", partitions: 2, config: { "retention.ms": `${version.visitsRetentionMs}` } },
    { name: "prices", config: compact },
    { name: ACCOUNTS, keyIndex: true, deduplication: true },
    { name: ACCOUNT_SNAPSHOTS, keyIndex: true, config: compact },
    ...[RESULTS, ...version.furtherTopics].map((name) => ({ name })),
  ];
  for (const topic of topics) await log.admin().createTopic({ ...topic, ifNotExists: true });
  const retry = { attempts: version.attempts, backoffMs: 60_000 };
  await log.admin().createQueue({ name: QUEUE, retry, ifNotExists: true });
}
