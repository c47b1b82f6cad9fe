import { CodedError, type Logger, machineClock } from "@stratalog/base";
import { type ArchiveSource, findArchivedTopic } from "@stratalog/broker";
import type { Stratalog } from "@stratalog/client";
import { ImportTarget } from "@stratalog/kafka-import";
import { permissionsOf } from "../access/permissions-of.ts";
import { rangeTable, timeOfFlag, timeText } from "../cluster/cluster-restore.ts";
import { useStore } from "../cluster/use-store.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { selectedCluster, useClient } from "../shared/client-command.ts";
import { clientWarnings } from "../output/client-warnings.ts";
import { formatCount, shareBar } from "../output/figures.ts";
import { loggedProgress } from "../output/logged-progress.ts";
import type { RestoreTopicOptions } from "./restore-topic-options.ts";
import { TopicRestore } from "./topic-restore.ts";
import {
  plannedOperations,
  planNotes,
  planTopicRestore,
  retentionAdvice,
  type TopicRestorePlan,
} from "./topic-restore-plan.ts";
import { undoAdvice } from "./undo-deletion.ts";

/** Runs `strata topic restore` with `--at`. */
export async function runTopicRestore(
  name: string,
  options: RestoreTopicOptions,
  context: CliContext,
): Promise<void> {
  const { output, signal } = context;
  const { allowGaps: allowsGaps = false, execute: isExecuted = false } = options;
  const metadataAtMs = timeOfFlag("--at", options.at);
  const run = async (source: ArchiveSource, client: Stratalog): Promise<void> => {
    const note = (text: string): void => output.note(text);
    const target = new ImportTarget({ client, signal, note });
    note((await selectedCluster(options)).label);
    // A wrong profile must not copy a topic into another cluster, so that takes --cluster-id.
    const clusterId =
      options.clusterId ?? (await target.admin.describeCluster({ signal })).clusterId;
    const nowMs = Math.floor(machineClock.wallMs());
    if (Math.floor(metadataAtMs) > nowMs)
      note(`warning: --at ${timeText(metadataAtMs)} is in the future: check its time zone`);
    const undo = await undoAdvice(target.admin, { name, atMs: metadataAtMs }, signal);
    if (undo !== undefined) note(undo);
    const choice = { name, clusterId, metadataAtMs, nowMs, allowsGaps };
    const archived = await findArchivedTopic(source, choice);
    const plan = planTopicRestore(archived, options);
    if (options.output !== "json") output.line(rangeTable(plan.partitions));
    for (const text of planNotes(archived, plan)) note(text);
    checkRecords(plan, allowsGaps);
    const restore = new TopicRestore(target, archived, plan, metadataAtMs);
    const permissions = await permissionsOf(client, signal);
    const lack = permissions.lackOf(plannedOperations(plan));
    if (lack !== undefined) {
      throw new CodedError("ACCESS_DENIED", lack, { details: { user: permissions.user } });
    }
    if ((await restore.check()) === "begun") note("this continues an unfinished restore");
    if (isExecuted) {
      const show = loggedProgress(output);
      await restore.run((done, total) => {
        const bar = shareBar(Math.min(1, done / total), 20);
        show(`restoring ${bar} ${formatCount(done)} of ${formatCount(total)} offsets`);
      });
    }
    if (options.output === "json") {
      const queues = plan.queues.map(({ queue, pendingCount, schedules }) => {
        return { name: queue.name, pendingCount, schedules: schedules.map((one) => one.name) };
      });
      output.line(JSON.stringify({ ...plan, queues, isExecuted }, null, 2));
    }
    if (isExecuted) for (const text of retentionAdvice(archived, plan)) note(text);
    // By the second run, a relative time may lie after the deletion.
    const next = `add --execute, with --at ${timeText(metadataAtMs)}`;
    note(isExecuted ? `done: ${plan.name} accepts producers` : `nothing was changed: ${next}`);
  };
  // The SDK's notice of an unfinished restore is meant for the topic's readers.
  const warn: Logger["warn"] = (fields, message) => {
    if (fields["cause"] !== `restore of ${options.as ?? name}`)
      clientWarnings.warn(fields, message);
  };
  const cluster = { ...options, logger: { ...clientWarnings, warn } };
  await useStore(options, context, (source) => useClient(cluster, (client) => run(source, client)));
}

/** A topic that is open cannot be completed later, so it is never restored in part by default. */
function checkRecords({ partitions }: TopicRestorePlan, allowsGaps: boolean): void {
  if (!allowsGaps && partitions.some(({ missingFromOffset }) => missingFromOffset !== undefined)) {
    const message = "objects are missing: put them back, or add --allow-gaps to restore the rest";
    throw new CodedError("STORAGE_DAMAGED", message);
  }
  if (partitions.some(({ startOffset, endOffset }) => startOffset < endOffset)) return;
  const message =
    "the archive has no records of this topic for that time. It keeps a deleted topic for " +
    "remote.delete.delay.ms, and deleted records for remote.backup.retention.ms";
  throw new CodedError("INVALID_REQUEST", message);
}
