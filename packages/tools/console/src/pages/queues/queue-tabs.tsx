import { decodeBase64 } from "@stratalog/base";
import type { QueueDescription, QueueFailure, QueuePartition } from "@stratalog/protocol";
import { linkTo } from "../../browser/route.ts";
import { previewOf } from "../../core/byte-text.ts";
import { countText, plural } from "../../core/count-text.ts";
import { exactDurationText } from "../../core/time-text.ts";
import type { QueueOverview } from "../../data/queues.ts";
import { DataTable, paged, type TableColumn } from "../../components/data-table.tsx";
import { DetailList } from "../../components/layout.tsx";
import { Badge, EmptyState, UnknownState } from "../../components/notes.tsx";
import { PreviewText } from "../../components/texts.tsx";
import { STATE_BADGES, oldestText, queueLink, rateLimitText } from "./queue-details.tsx";
import { isLeaderless } from "./queue-problems.tsx";

const KEY_BYTES = 100;

type Row = Partial<QueuePartition> & { partition: number; failure?: QueueFailure };

export function PartitionsTab({
  state: { queue, partitions, failures },
}: {
  state: QueueOverview;
}) {
  const silent = failures.map((failure) => ({ partition: failure.partition, failure }));
  const { rows, pager } = paged<Row>(
    [...partitions, ...silent].sort((a, b) => a.partition - b.partition),
  );
  const columns: readonly TableColumn<Row>[] = [
    {
      title: "Partition",
      variant: "name",
      cell: ({ partition, bounds = [], failure }) => (
        <div class="bar">
          <a href={queueLink(queue, "", { partition })}>Partition {partition}</a>
          {failure && (
            <Badge tone="bad">{isLeaderless(failure) ? "No leader" : "No response"}</Badge>
          )}
          {bounds.length > 0 && <Badge tone="warn">At a limit</Badge>}
        </div>
      ),
    },
    { title: "Leader", variant: "extra", cell: ({ leader }) => leader && `Broker ${leader}` },
    ...STATE_BADGES.map(
      ({ state, label }): TableColumn<Row> => ({
        title: label,
        variant: state === "waiting" || state === "dead" ? "number" : "number extra",
        cell: ({ counts }) => counts?.[state],
      }),
    ),
    { title: "Oldest", variant: "number", cell: ({ counts }) => counts && oldestText(counts) },
    {
      title: "Done below",
      variant: "number extra",
      cell: ({ doneOffset }) => doneOffset?.toString(),
    },
    {
      title: "Next offset",
      variant: "number extra",
      cell: ({ endOffset }) => endOffset?.toString(),
    },
  ];
  return (
    <>
      <DataTable label="Partitions" rows={rows} columns={columns} />
      {pager}
    </>
  );
}

/** The keys of a fair queue that have the most jobs. */
export function BusiestKeysTab({
  state: { queue, busiestKeys, failures },
}: {
  state: QueueOverview;
}) {
  const limit = queue.maxRunningPerKey;
  const columns: readonly TableColumn<(typeof busiestKeys)[number]>[] = [
    {
      title: "Key",
      variant: "name",
      cell: ({ key, atLimit }) => {
        const bytes = key === undefined ? undefined : decodeBase64(key);
        return (
          <div class="bar">
            <PreviewText preview={previewOf(bytes ?? null, KEY_BYTES)} whenNull="no key" />
            {atLimit && <Badge>At its limit</Badge>}
          </div>
        );
      },
    },
    { title: "Waiting", variant: "number", cell: ({ waiting }) => waiting },
    { title: "Locked", variant: "number", cell: ({ locked }) => locked },
    { title: "Partition", variant: "number extra", cell: ({ partition }) => `${partition}` },
  ];
  return (
    <>
      <p class="muted">
        The keys with the most waiting and locked jobs. The next job comes from the key with the
        fewest locked jobs.
        {limit !== undefined && ` Each key may run ${plural(limit, "job")} at a time.`}
      </p>
      {busiestKeys.length === 0 && failures.length > 0 ? (
        <UnknownState things="keys with jobs" />
      ) : busiestKeys.length === 0 ? (
        <div class="card">
          <EmptyState title="No key has waiting or locked jobs" />
        </div>
      ) : (
        <DataTable label="Busiest keys" rows={busiestKeys} columns={columns} />
      )}
    </>
  );
}

export function SettingsTab({ queue }: { queue: QueueDescription }) {
  const { topic, backoffMs, maxBackoffMs, rate, maxRunning, keepDeadMs } = queue;
  const { fairByKey, maxRunningPerKey, keepResultsMs } = queue;
  const details = {
    Topic: (
      <p>
        <a href={linkTo(["topics", topic])}>{topic}</a>, {plural(queue.partitionCount, "partition")}
      </p>
    ),
    Origin: queue.joined ? "Created when a Kafka share group joined" : "Created explicitly",
    Began: queue.fromLatest ? "At the end of the topic" : "At the first record of the topic",
    Order: queue.orderedByKey
      ? "By key: the jobs of one key run one at a time, in the order they were added"
      : `By priority${fairByKey ? " within each key" : ""}; jobs of one key may run concurrently`,
    Fairness: fairByKey
      ? "By key: the next job comes from the key with the fewest running jobs"
      : "None",
    Keys: queue.uniqueByKey
      ? `Unique: a new job ${queue.keepFirst ? "gives way to" : "replaces"} the waiting, delayed or retrying one with its key`
      : "Several jobs may have the same key",
    "Rate limit": rate ? `${rateLimitText(rate)}, over all workers` : "None",
    "Concurrency limit":
      maxRunning === undefined ? "None" : `${plural(maxRunning, "running job")}, over all workers`,
    ...(fairByKey && {
      "Limit for each key":
        maxRunningPerKey === undefined ? "None" : plural(maxRunningPerKey, "running job"),
    }),
    Lock: `${exactDurationText(queue.lockMs)}, unless the worker renews it or overrides it`,
    Attempts: `${countText(queue.attempts)}, then the job is dead`,
    "Back-off":
      backoffMs === 0
        ? "None"
        : `${exactDurationText(backoffMs)}, doubling up to ${exactDurationText(maxBackoffMs)}`,
    "Dead jobs":
      keepDeadMs === undefined
        ? "Kept until they are revived, cancelled or purged"
        : `Removed after ${exactDurationText(keepDeadMs)}`,
    Results:
      keepResultsMs === undefined ? "Not stored" : `Kept for ${exactDurationText(keepResultsMs)}`,
    Retention: queue.holdsRecords
      ? "Waits for the jobs that are not done"
      : "Does not wait: a job is lost with its record",
    "Done jobs": queue.removeDone
      ? "Their records are removed once they are done in every queue of the topic"
      : "Their records stay in the topic",
  };
  return (
    <div class="card padded">
      <DetailList details={details} />
    </div>
  );
}
