import type { QueueDescription } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo } from "../../browser/route.ts";
import { plural } from "../../core/count-text.ts";
import { jobRateText } from "../../core/queue-activity.ts";
import { firstQueueSnippet } from "../../core/snippets.ts";
import { type ActivityOverview, loadActivities } from "../../data/activity.ts";
import { answered } from "../../data/api.ts";
import { listVisibleQueues, loadQueue, type QueueOverview } from "../../data/queues.ts";
import { may } from "../../data/session.ts";
import { CodeSample } from "../../components/code-sample.tsx";
import { isSearched, NameSearch } from "../../components/controls.tsx";
import { DataTable, paged, type TableColumn } from "../../components/data-table.tsx";
import { PageHead } from "../../components/layout.tsx";
import { Badge, EmptyState, ErrorNote, LoadNote } from "../../components/notes.tsx";
import { NoneVisible } from "../../components/rights.tsx";
import {
  figureText,
  STATE_BADGES,
  QUEUE_LIST_MS,
  QUEUE_POLL_MS,
  QueueBadges,
  QueueLink,
  queueLink,
} from "./queue-details.tsx";

/** The rates are averages over about half a minute. */
const RATE_SPAN = { stepMs: 5_000, stepCount: 6 };

interface Row {
  readonly queue: QueueDescription;
  readonly state: QueueOverview | undefined;
  /** Whether its counts were asked for in vain. */
  readonly isSilent: boolean;
  readonly activity: ActivityOverview | undefined;
}

const COLUMNS: readonly TableColumn<Row>[] = [
  {
    title: "Queue",
    variant: "name",
    cell: ({ queue, state, isSilent }) => (
      <div class="bar">
        <QueueLink queue={queue} />
        {state && <QueueBadges state={state} />}
        {isSilent && <Badge tone="bad">No response</Badge>}
      </div>
    ),
  },
  {
    title: "Topic",
    variant: "extra",
    cell: ({ queue: { topic } }) => <a href={linkTo(["topics", topic])}>{topic}</a>,
  },
  ...STATE_BADGES.map(
    ({ state: figure, label }): TableColumn<Row> => ({
      title: label,
      variant: figure === "waiting" || figure === "dead" ? "number" : "number extra",
      cell: ({ queue, state }) =>
        state && figure === "dead" && state.counts.dead > 0 ? (
          <a class="badge" data-tone="bad" href={queueLink(queue, "", { state: "dead" })}>
            {figureText(state, figure)}
          </a>
        ) : (
          state && figureText(state, figure)
        ),
    }),
  ),
  {
    title: "Oldest",
    variant: "number",
    cell: ({ state }) => state && figureText(state, "oldestMs"),
  },
  { title: "Done/s", variant: "number extra", cell: (row) => rateCell(row, "done") },
  { title: "Failed/s", variant: "number extra", cell: (row) => rateCell(row, "failed") },
];

function rateCell({ activity }: Row, outcome: "done" | "failed"): string | undefined {
  if (activity?.sums === undefined) return undefined;
  const isPartial = activity.missing.length > 0 || activity.latest !== undefined;
  return `${isPartial ? "≥ " : ""}${jobRateText(activity.sums[outcome].perSecond)}`;
}

export function QueuesPage() {
  const listed = useLoaded(listVisibleQueues, [], QUEUE_LIST_MS);
  const queues = listed.data ?? [];
  const { rows, pager } = paged(
    queues.filter(({ name, topic }) => isSearched(name) || isSearched(topic)),
    25,
  );
  const ids = rows.map(({ queueId }) => queueId).join();
  const states = useLoaded(() => answered(rows.map(loadQueue)), [ids], QUEUE_POLL_MS);
  const activities = useLoaded(() => loadActivities(rows, RATE_SPAN), [ids], QUEUE_LIST_MS);
  const shown = rows.map((queue, index) => {
    const state = states.data?.find((each) => each.queue.queueId === queue.queueId);
    const isSilent = states.data !== undefined && state === undefined;
    return { queue, state, isSilent, activity: activities.data?.[index] };
  });
  return (
    <>
      <PageHead
        title="Queues"
        status={listed.data && <Badge>{plural(queues.length, "queue")}</Badge>}
      />
      <LoadNote of={listed} />
      <ErrorNote error={states.error ?? activities.error} />
      {listed.data?.length === 0 && (
        <div class="card">
          <FirstQueue />
        </div>
      )}
      {queues.length > 0 && (
        <>
          <div class="bar">
            <NameSearch label="Find a queue" />
            {pager}
          </div>
          <DataTable label="Queues" rows={shown} columns={COLUMNS} />
        </>
      )}
    </>
  );
}

function FirstQueue() {
  if (!may("describeQueue", "*") || !may("describeTopic", "*"))
    return <NoneVisible things="queues" />;
  return (
    <EmptyState title="No queues yet">
      <p>
        A queue hands out the records of a topic as jobs, each to one worker at a time, with delays,
        priorities and retries.
      </p>
      <CodeSample snippet={firstQueueSnippet} />
    </EmptyState>
  );
}
