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
  LEVEL,
  topicByName,
  type TopicImage,
} from "@stratalog/metadata";
import type { BackupLag } from "@stratalog/partition";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { Call, DeletionBackups, PendingDeletion } from "@stratalog/services";
import type { LocalBroker } from "../local-broker.ts";
import { type ClusterBackups, LATEST_STATE } from "./cluster-backups.ts";
import { type ProgressSources, throwNotLeader } from "./progress-calls.ts";

const WAIT_MS_MAX = 30_000;
/** Long enough for a failed upload to be repeated, or for a short transaction to end. */
const OBSTACLE_WAIT_MS = 3_000;
/** A leader that is silent for longer may have a successor. */
const ANSWER_MS = 2_000;
/** After this time, a request for several topics keeps the rest for their first uploads. */
const SECOND_UPLOAD_WITHIN_MS = 500;
const POLLING = { firstMs: 5, maxMs: 100 };

const [count, text] = [shape.integer(0), shape.optional(shape.text)];

/** Makes a group's leader upload now. Without a target, the leader chooses its present state. */
const HURRY = declareCall({
  method: "archive.hurry",
  callers: "members",
  request: jsonBody(shape.object({ group: groupShape, target: shape.optional(count) })),
  answer: jsonBody<BackupLag>(shape.object({ target: count, lacks: text, obstacle: text })),
});

interface Options {
  readonly configured: Readonly<Record<"deleteDelayMs" | "backupRetentionMs", number>> | undefined;
  readonly progress: ProgressSources;
  readonly logger: Logger;
}

/** Brings the backup up to date before a deletion: the records, the metadata and the progress. */
export class FinalBackups implements DeletionBackups {
  readonly #local: LocalBroker;
  readonly #options: Options;

  constructor(local: LocalBroker, options: Options, backups?: ClusterBackups) {
    this.#local = local;
    this.#options = options;
    HURRY.serve(local.calls, async ({ group, target }) => {
      if (group === CONTROLLER_GROUP) return backups?.hurry(target) ?? throwNotLeader();
      const running = options.progress.replica(group) ?? throwNotLeader();
      // A deposed leader would leave out the records that its successor has acknowledged.
      await running.group.confirmLeadership();
      return running.replica.archive?.hurry(target) ?? throwNotLeader();
    });
  }

  async backUp(deletion: PendingDeletion, call: Omit<Call, "principal">): Promise<number> {
    const { view, steadyTime } = this.#local;
    const { topic: name, records, spentMs = 0 } = deletion;
    const topic = topicByName(view.image, name);
    if (topic === undefined || !this.#isRestorable(topic, deletion)) return 0;
    const startMs = steadyTime.clock.monotonicMs();
    const untilMs = startMs + Math.min(call.timeoutMs / 2, WAIT_MS_MAX) - spentMs;
    const ofRecords = topic.partitions
      .filter(({ partition }) => records === undefined || partition === records.partition)
      .map(async ({ group, partition }) => {
        const missing = await this.#await(group, untilMs, records?.before);
        return missing && { partition, lacks: "any records since the last upload", ...missing };
      });
    const ofState = this.#await(CONTROLLER_GROUP, untilMs).then(
      (missing) => missing && { lacks: LATEST_STATE, ...missing },
    );
    const all = await Promise.all([...ofRecords, ofState]);
    // Producers have gone on writing during that upload, and a second one is much shorter.
    const isComplete = all.every((missing) => missing === undefined);
    if (records === undefined && isComplete && spentMs < SECOND_UPLOAD_WITHIN_MS)
      await Promise.all(topic.partitions.map(({ group }) => this.#await(group, untilMs)));
    if (call.signal.aborted) throw new CodedError("ABORTED", "the deletion was cancelled");
    for (const missing of all.filter((one) => one !== undefined)) {
      const fields = { topic: name, ...missing };
      this.#options.logger.warn(fields, "the backup before a deletion is incomplete");
    }
    return Math.floor(steadyTime.clock.monotonicMs() - startMs);
  }

  #isRestorable({ config }: TopicImage, { records }: PendingDeletion): boolean {
    const { deleteDelayMs = 0, backupRetentionMs = 0 } = this.#options.configured ?? {};
    if (this.#local.view.image.featureLevel < LEVEL.finalBackups || !isArchived(config))
      return false;
    if (records === undefined) return deleteDelayMs > 0;
    const isKept = !hasCleanupPolicy(config, "compact") && erasureMsOf(config) === undefined;
    // An import deletes only what its source no longer has.
    return backupRetentionMs > 0 && isKept && !isImporting(config);
  }

  /** Asks a group's leader until its backup is complete, or returns why it is not. */
  async #await(group: GroupNumber, untilMs: number, before?: number) {
    const { calls, leaders, steadyTime } = this.#local;
    const { clock, timers } = steadyTime;
    let missing: { lacks?: string; reason: string } = { reason: "the time ran out" };
    let [target, dueMs] = [before, untilMs];
    for (let attempt = 1; clock.monotonicMs() < dueMs; attempt++) {
      try {
        const leader = leaders.leaderOf(group)?.leader ?? throwNotLeader();
        const timeoutMs = Math.ceil(Math.min(ANSWER_MS, untilMs - clock.monotonicMs()));
        const request = { group, ...(target !== undefined && { target }) };
        const lag = await HURRY.ask(calls, leader, request, { timeoutMs });
        if (lag.lacks === undefined) return undefined;
        target = lag.target;
        missing = { lacks: lag.lacks, reason: lag.obstacle ?? "the time ran out" };
        dueMs = lag.obstacle ? Math.min(dueMs, clock.monotonicMs() + OBSTACLE_WAIT_MS) : untilMs;
      } catch (error) {
        // The next leader chooses its own target.
        target = before;
        if (missing.lacks === undefined) missing.reason = `no leader answers: ${messageOf(error)}`;
      }
      const leftMs = Math.max(0, dueMs - clock.monotonicMs());
      await sleep(timers, Math.min(backoffDelayMs(POLLING, attempt), Math.ceil(leftMs)));
    }
    return missing;
  }
}
