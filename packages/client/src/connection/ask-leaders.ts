import { CodedError } from "@stratalog/base";
import { fromWireError, type OffsetAnswer } from "@stratalog/protocol";
import { LEADER_BACKOFF } from "./core/backoff.ts";
import { isAbortedWait } from "./core/hold-up.ts";
import type { Connection } from "../ports/transport.ts";
import type { Cluster } from "./cluster.ts";
import { answerTimeoutMs, retryUntil } from "./retry-until.ts";

/** A query about one partition, which only its leader answers. */
export interface LeaderQuery {
  readonly topic: string;
  readonly partition: number;
}

/** The offset in an answer; `timestampMs` is that of its record, for lookups by time. */
export interface FoundOffset
  extends Pick<
    OffsetAnswer,
    | "agreedCleanOffset"
    | "tombstonesRemovedBelow"
    | "compaction"
    | "index"
    | "archive"
    | "stableOffset"
    | "openTransaction"
    | "abortedTransactionCount"
    | "deletedTimes"
    | "knowsDeletedTimes"
  > {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number | undefined;
}

/** Time limit and abort signal of one request. */
interface RequestLimits {
  readonly timeoutMs: number;
  /** What is left for this request and its repetitions. */
  readonly totalMs: number;
  readonly signal: AbortSignal | undefined;
}

/** Sends queries to the leader of their partitions. One answer per query, in their order. */
type Ask<Query> = (
  connection: Connection,
  queries: readonly Query[],
  limits: RequestLimits,
) => Promise<readonly OffsetAnswer[]>;

const QUERIES_PER_REQUEST = 1_000;

/**
 * Asks each partition's leader for an offset. Repeats the queries that fail with a retriable
 * error, for at most the client's request timeout. The results are in the order of the queries.
 */
export async function askLeaders<Query extends LeaderQuery>(
  cluster: Cluster,
  queries: readonly Query[],
  { ask, signal }: { readonly ask: Ask<Query>; readonly signal: AbortSignal | undefined },
): Promise<readonly FoundOffset[]> {
  const leftMs = cluster.timeLeft();
  const found: FoundOffset[] = [];
  let unanswered = queries.map((query, index) => ({ query, index }));
  return await retryUntil(cluster, { backoff: LEADER_BACKOFF, leftMs, signal }, async (attempt) => {
    // `leader` would fetch unknown topics one by one, with a pause after each.
    const topics = [...new Set(unanswered.map(({ query }) => query.topic))];
    const unknown = topics.filter((topic) => cluster.cache.topic(topic) === undefined);
    if (attempt > 1) await cluster.refresh(topics, signal);
    else if (unknown.length > 1) await cluster.refresh(unknown, signal);
    const groups = new Map<Connection, Indexed<Query>[]>();
    for (const each of unanswered) {
      cluster.scope.check(signal);
      const { topic, partition } = each.query;
      const leader = await cluster.leader(topic, partition, { leftMs, signal });
      groups.getOrInsert(leader, []).push(each);
    }
    const failures: Failure<Query>[] = [];
    await Promise.all(
      [...groups].map(async ([connection, group]) => {
        for (let from = 0; from < group.length; from += QUERIES_PER_REQUEST) {
          const some = group.slice(from, from + QUERIES_PER_REQUEST);
          const limits = {
            timeoutMs: answerTimeoutMs(attempt, leftMs()),
            totalMs: leftMs(),
            signal,
          };
          const asked = some.map(({ query }) => query);
          const answers = awaitLeader(cluster, asked, ask(connection, asked, limits));
          failures.push(...(await takeAnswers(answers, some, { connection, found })));
        }
      }),
    );
    unanswered = failures.map(({ asked }) => asked);
    const first = failures.find(({ error }) => !error.retriable) ?? failures[0];
    if (first === undefined) return { ok: true, value: found };
    if (!first.error.retriable) throw first.error;
    for (const { asked, error } of failures) forgetLeader(cluster, asked.query, error);
    return { ok: false, error: first.error };
  });
}

interface Indexed<Query> {
  readonly query: Query;
  readonly index: number;
}

interface Failure<Query> {
  readonly asked: Indexed<Query>;
  readonly error: CodedError;
}

/** Writes each offset into `work.found` at the index of its query. Returns the failures. */
async function takeAnswers<Query extends LeaderQuery>(
  answering: Promise<readonly OffsetAnswer[]>,
  group: readonly Indexed<Query>[],
  work: { readonly connection: Connection; readonly found: FoundOffset[] },
): Promise<readonly Failure<Query>[]> {
  let answers: readonly OffsetAnswer[];
  try {
    answers = await answering;
  } catch (thrown) {
    const error = CodedError.from(thrown);
    return group.map((asked) => ({ asked, error }));
  }
  const failures: Failure<Query>[] = [];
  for (const [at, asked] of group.entries()) {
    const answer = answers[at];
    const { topic, partition } = asked.query;
    if (answer === undefined || (answer.error === null && !(answer.offset >= 0))) {
      const error = new CodedError(
        "INTERNAL",
        `${work.connection.address} did not respond to every part of the request`,
      );
      failures.push({ asked, error });
    } else if (answer.error !== null) {
      failures.push({ asked, error: fromWireError(answer.error) });
    } else {
      work.found[asked.index] = { ...answer, topic, partition, timestampMs: answer.timestampMs };
    }
  }
  return failures;
}

/**
 * The answer of the leader of some partitions. Forgets that leader if the caller aborts the wait,
 * because calls that are always aborted before their timeout would never leave a frozen broker.
 */
export async function awaitLeader<Answer>(
  cluster: Cluster,
  queries: readonly LeaderQuery[],
  answering: Promise<Answer>,
): Promise<Answer> {
  const { clock } = cluster.environment;
  const askedMs = clock.monotonicMs();
  try {
    return await answering;
  } catch (thrown) {
    const error = CodedError.from(thrown);
    if (isAbortedWait(error, clock.monotonicMs() - askedMs)) {
      for (const query of queries) forgetLeader(cluster, query, error);
    }
    throw error;
  }
}

/** Replaces the cached leader by the one that the error names, or else forgets it. */
export function forgetLeader(cluster: Cluster, query: LeaderQuery, error: CodedError): void {
  const { topic, partition } = query;
  if (cluster.cache.applyHint(topic, partition, error.details)) return;
  const leader = cluster.cache.leader(topic, partition);
  if (leader !== undefined) cluster.cache.forgetLeader(topic, partition, leader.brokerId);
}
