import { CodedError, groupPlaceOf } from "@stratalog/base";
import { partitionName } from "../../core/topic-partition.ts";
import { goalsOf, type ReadGoal, type Written } from "../../core/written.ts";
import type { Cluster } from "../../connection/cluster.ts";
import { checkGoals } from "../../replay/newest-topic.ts";
import { resolveBounds } from "../../replay/replay-ranges.ts";
import { TopicReader } from "../../replay/topic-reader.ts";
import { isOutage } from "../../connection/retry-until.ts";
import { SharedRuns } from "../../runtime/shared-runs.ts";
import { askForGroup } from "./group-changes.ts";

/** The options of {@link Admin.waitForGroup}. */
export interface WaitForGroupOptions {
  /** The write to wait for, or "end" for every record that `topic` has at the time of the call. */
  readonly to: Written;
  /** The topic whose end to wait for. A write names its topic itself. */
  readonly topic?: string | undefined;
  /** Aborting this signal makes the call reject with ABORTED. Default: it waits without a limit. */
  readonly signal?: AbortSignal | undefined;
}

/** Most writes are applied within milliseconds, so polls begin quickly and then slow down. */
const PAUSE_MS_MIN = 4;
const PAUSE_MS_MAX = 100;
/** After this many polls, a partition without a commit is checked for having only aborted records. */
const POLLS_BEFORE_READ = 20;
const POLLS_PER_ORIGIN_CHECK = 10;

/** What one poll has learned about a group. */
interface Committed {
  /** The committed offsets, by partition name. */
  readonly offsets: ReadonlyMap<string, bigint>;
  readonly hasHiddenTopics: boolean;
}

/** What all waiters for one group share. */
interface Poll {
  readonly runs: SharedRuns<Committed | CodedError>;
  /** The oldest sets the pace, so that a stream of new waiters does not flood a slow group. */
  readonly waiters: Set<{ readonly sinceMs: number }>;
  dueAtMs: number;
}

/** By client, because each call of `log.admin()` returns a new object. */
const pollsByCluster = new WeakMap<Cluster, Map<string, Poll>>();

/** Resolves when a group's committed offsets have passed a write, or the end of a topic. */
export async function waitForGroup(
  cluster: Cluster,
  groupId: string,
  options: WaitForGroupOptions,
): Promise<void> {
  if (typeof groupId !== "string" || groupId === "")
    throw invalid("pass the name of a group first");
  cluster.scope.check(options.signal);
  const sinceMs = cluster.environment.clock.monotonicMs();
  let goals = await goalsFor(cluster, options);
  const writes = goals.filter(({ origin }) => origin !== undefined);
  const polls = pollsByCluster.getOrInsert(cluster, new Map());
  const poll = polls.getOrInsert(groupId, {
    runs: new SharedRuns(),
    waiters: new Set(),
    dueAtMs: 0,
  });
  const ask = (signal: AbortSignal) => askWhenDue(cluster, groupId, poll, signal);
  const waiter = { sinceMs };
  poll.waiters.add(waiter);
  try {
    for (let pollCount = 0, round = 1; goals.length > 0; round++) {
      if (round % POLLS_PER_ORIGIN_CHECK === 0)
        await confirmOrigins(cluster, writes, options.signal);
      const committed = await poll.runs.run(groupId, options.signal, ask);
      if (CodedError.is(committed)) {
        cluster.waits.note(`group ${groupId}`, committed.message, sinceMs);
      } else {
        const { offsets, hasHiddenTopics } = committed;
        goals = goals.filter((goal) => (offsets.get(partitionName(goal)) ?? 0n) < goal.end);
        // After a permission is revoked, the topic's offsets would be missing for ever.
        if (hasHiddenTopics && round % POLLS_PER_ORIGIN_CHECK === 0)
          await refuseHiddenTopics(cluster, goals, options.signal);
        if (++pollCount !== POLLS_BEFORE_READ || options.to !== "end") continue;
        for (const goal of goals.filter((each) => !offsets.has(partitionName(each)))) {
          if (await hasNoRecords(cluster, goal, options.signal)) {
            goals = goals.filter((each) => each !== goal);
          }
        }
      }
    }
  } finally {
    poll.waiters.delete(waiter);
    if (poll.waiters.size === 0) polls.delete(groupId);
  }
  await confirmOrigins(cluster, writes, options.signal);
}

/** Committed offsets name a topic only by its name, and the cache may not know of a new topic. */
async function confirmOrigins(
  cluster: Cluster,
  writes: readonly ReadGoal[],
  signal: AbortSignal | undefined,
): Promise<void> {
  if (writes.length === 0) return;
  await refreshTopics(cluster, writes, signal);
  await checkGoals(cluster, writes, signal);
}

/** Throws ACCESS_DENIED if the user may not describe the topic of a goal. */
async function refuseHiddenTopics(
  cluster: Cluster,
  goals: readonly ReadGoal[],
  signal: AbortSignal | undefined,
): Promise<void> {
  await refreshTopics(cluster, goals, signal);
  for (const { topic } of goals) {
    const error = cluster.cache.topicError(topic);
    if (error?.code === "ACCESS_DENIED") throw error;
  }
}

async function refreshTopics(
  cluster: Cluster,
  goals: readonly ReadGoal[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const topics = goals.map(({ topic }) => topic);
  await cluster.refresh(topics, signal).catch((error: unknown) => {
    if (!isOutage(error)) throw error;
  });
}

async function goalsFor(
  cluster: Cluster,
  { to, topic, signal }: WaitForGroupOptions,
): Promise<readonly ReadGoal[]> {
  if (to === "end") {
    if (topic === undefined) throw invalid('to: "end" needs the option topic');
    const bounds = await resolveBounds(cluster, { topic }, signal);
    // A group may never commit in a partition that has no records.
    return bounds
      .filter(({ earliest, latest }) => earliest < latest)
      .map(({ partition, latest }) => ({ topic, partition, end: latest }));
  }
  const goals = goalsOf(to);
  const other = goals.find((goal) => topic !== undefined && goal.topic !== topic);
  if (other !== undefined) throw invalid(`the write went to ${other.topic}, not to ${topic}`);
  await checkGoals(cluster, goals, signal);
  return goals;
}

/** A consumer with manual commits gets nothing that it could commit from such a partition. */
async function hasNoRecords(
  cluster: Cluster,
  { topic, partition }: ReadGoal,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const options = { topic, partitions: [partition], signal };
  const reader = new TopicReader(cluster, options, { scope: cluster.scope });
  try {
    return (await reader.nextStored()) === undefined;
  } catch {
    // The caller may lack the permission to read. The next poll reports an abort or a close.
    return false;
  } finally {
    reader.scope.close();
  }
}

async function askWhenDue(
  cluster: Cluster,
  groupId: string,
  poll: Poll,
  signal: AbortSignal,
): Promise<Committed | CodedError> {
  const { clock } = cluster.environment;
  await cluster.scope.sleep(Math.max(0, poll.dueAtMs - clock.monotonicMs()), signal);
  try {
    // Unlike a fetch of the offsets, a description does not wait for the group's transactions.
    const { offsets, hasHiddenTopics = false } = await askForGroup(cluster, groupId, signal);
    const passed = offsets.filter(
      ({ offset, metadata }) => groupPlaceOf({ offset: Number(offset), metadata }) !== "first",
    );
    const byName = new Map(passed.map((each) => [partitionName(each), each.offset]));
    return { offsets: byName, hasHiddenTopics };
  } catch (thrown) {
    const error = CodedError.from(thrown);
    // A group that has not started is behind.
    if (error.code === "GROUP_NOT_FOUND" || isOutage(error)) return error;
    throw error;
  } finally {
    const nowMs = clock.monotonicMs();
    const [oldest] = poll.waiters;
    const waitedMs = nowMs - (oldest?.sinceMs ?? nowMs);
    poll.dueAtMs = nowMs + Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN + waitedMs / 4);
  }
}

function invalid(reason: string): CodedError {
  return new CodedError("INVALID_REQUEST", `waitForGroup: ${reason}`);
}
