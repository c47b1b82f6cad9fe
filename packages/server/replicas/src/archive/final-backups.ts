import {
  backoffDelayMs,
  CodedError,
  CONTROLLER_GROUP,
  type GroupNumber,
  type Logger,
  messageOf,
  shape,
  sleep,
} from "@stratalog/base";
import {
  erasureMsOf,
  hasCleanupPolicy,
  isArchived,
  isImporting,
  groupShape,
  topicByName,
  type TopicImage,
} from "@stratalog/metadata";
import type { BackupLag } from "@stratalog/partition";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { Call, DeletionBackups, PendingDeletion } from "@stratalog/services";
import type { LocalBroker } from "../local-broker.ts";
import {
  waitAfterAnswer,
  waitAfterFailure,
  type BackupGap,
  type BackupGoal,
  type BackupWait,
  beginWait,
} from "./backup-wait.ts";
import { type ClusterBackups, LATEST_STATE } from "./cluster-backups.ts";
import { type ProgressSources, throwNotLeader } from "./progress-calls.ts";

const WAIT_MS_MAX = 30_000;
/** A leader that is silent for longer may have a successor. */
const ANSWER_MS = 2_000;
/** After this time, a request for several topics keeps the rest for their first uploads. */
const SECOND_UPLOAD_WITHIN_MS = 500;
const POLLING = { firstMs: 5, maxMs: 100 };

const count = shape.integer(0);
const text = shape.optional(shape.text);

/** Makes a group's leader upload now. Without a target, the leader chooses its present state. */
const UPLOAD_NOW = declareCall({
  method: "archive.hurry",
  callers: "members",
  request: jsonBody(shape.object({ group: groupShape, target: shape.optional(count) })),
  answer: jsonBody<BackupLag>(shape.object({ target: count, lacks: text, obstacle: text })),
});

/** For how long the archive keeps what was deleted. */
interface KeepingTimes {
  /** For topics. */
  readonly deleteDelayMs: number;
  /** For records. */
  readonly backupRetentionMs: number;
}

interface Options {
  readonly configured: KeepingTimes | undefined;
  readonly progress: ProgressSources;
  readonly logger: Logger;
}

/** Brings the backup up to date before a deletion: the records, the metadata and the progress. */
export class FinalBackups implements Pick<DeletionBackups, "backUp"> {
  readonly #local: LocalBroker;
  readonly #options: Options;

  constructor(local: LocalBroker, options: Options, backups?: ClusterBackups) {
    this.#local = local;
    this.#options = options;
    UPLOAD_NOW.serve(local.calls, async ({ group, target }) => {
      if (group === CONTROLLER_GROUP) return backups?.uploadNow(target) ?? throwNotLeader();
      const running = options.progress.replica(group) ?? throwNotLeader();
      // A deposed leader would leave out the records that its successor has acknowledged.
      await running.group.confirmLeadership();
      return running.replica.archive?.uploadNow(target) ?? throwNotLeader();
    });
  }

  async backUp(deletion: PendingDeletion, call: Omit<Call, "principal">): Promise<number> {
    const { view, steadyTime } = this.#local;
    const { configured, logger } = this.#options;
    const { topic: name, records, spentMs = 0 } = deletion;
    const topic = topicByName(view.image, name);
    if (topic === undefined || configured === undefined) return 0;
    if (!isUndoable(deletion, topic, configured)) return 0;

    const startMs = steadyTime.clock.monotonicMs();
    const deadlineMs = startMs + Math.min(call.timeoutMs / 2, WAIT_MS_MAX) - spentMs;
    const [recordGaps, stateGaps] = await Promise.all([
      this.#backUpRecords(topic, records, deadlineMs),
      this.#backUpState(deadlineMs),
    ]);
    const gaps = [...recordGaps, ...stateGaps];
    // Producers have gone on writing during that upload, and a second one is much shorter.
    if (records === undefined && gaps.length === 0 && spentMs < SECOND_UPLOAD_WITHIN_MS)
      await this.#backUpRecords(topic, records, deadlineMs);

    if (call.signal.aborted) throw new CodedError("ABORTED", "the deletion was cancelled");
    for (const gap of gaps)
      logger.warn({ topic: name, ...gap }, "the backup before a deletion is incomplete");
    return Math.floor(steadyTime.clock.monotonicMs() - startMs);
  }

  /** Backs up the given records, or else all partitions. */
  async #backUpRecords(
    topic: TopicImage,
    records: PendingDeletion["records"],
    deadlineMs: number,
  ): Promise<readonly (BackupGap & { readonly partition: number })[]> {
    const gaps = topic.partitions
      .filter(({ partition }) => records === undefined || partition === records.partition)
      .map(async ({ group, partition }) => {
        const gap = await this.#awaitBackup(group, { target: records?.before, deadlineMs });
        return gap ? [{ partition, lacks: "any records since the last upload", ...gap }] : [];
      });
    return (await Promise.all(gaps)).flat();
  }

  /** Backs up the metadata, and the progress of groups and queues. */
  async #backUpState(deadlineMs: number): Promise<readonly BackupGap[]> {
    const gap = await this.#awaitBackup(CONTROLLER_GROUP, { target: undefined, deadlineMs });
    return gap ? [{ lacks: LATEST_STATE, ...gap }] : [];
  }

  /** Asks a group's leader until its backup is complete, or returns what it lacks. */
  async #awaitBackup(group: GroupNumber, goal: BackupGoal): Promise<BackupGap | undefined> {
    const { clock, timers } = this.#local.steadyTime;
    let wait = beginWait(goal);
    for (let attempt = 1; clock.monotonicMs() < wait.giveUpAtMs; attempt++) {
      try {
        const lag = await this.#askLeader(group, wait);
        const next = waitAfterAnswer(wait, lag, clock.monotonicMs());
        if (next === "complete") return undefined;
        wait = next;
      } catch (error) {
        wait = waitAfterFailure(wait, messageOf(error));
      }
      const leftMs = Math.max(0, wait.giveUpAtMs - clock.monotonicMs());
      await sleep(timers, Math.min(backoffDelayMs(POLLING, attempt), Math.ceil(leftMs)));
    }
    return wait.gap;
  }

  #askLeader(group: GroupNumber, { goal, target }: BackupWait): Promise<BackupLag> {
    const { calls, leaders, steadyTime } = this.#local;
    const leader = leaders.leaderOf(group)?.leader ?? throwNotLeader();
    const leftMs = goal.deadlineMs - steadyTime.clock.monotonicMs();
    const request = { group, ...(target !== undefined && { target }) };
    return UPLOAD_NOW.ask(calls, leader, request, {
      timeoutMs: Math.ceil(Math.min(ANSWER_MS, leftMs)),
    });
  }
}

/** Whether the archive would keep what is deleted. Otherwise an upload is not worth the wait. */
function isUndoable(
  { records }: PendingDeletion,
  { config }: TopicImage,
  { deleteDelayMs, backupRetentionMs }: KeepingTimes,
): boolean {
  if (!isArchived(config)) return false;
  if (records === undefined) return deleteDelayMs > 0;
  const isKept = !hasCleanupPolicy(config, "compact") && erasureMsOf(config) === undefined;
  // An import deletes only what its source no longer has.
  return backupRetentionMs > 0 && isKept && !isImporting(config);
}
