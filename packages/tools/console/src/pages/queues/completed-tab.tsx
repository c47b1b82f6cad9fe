import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { type Loaded, useLoaded } from "../../browser/loading.ts";
import { linkWith, navigate, parameter, setParameters } from "../../browser/route.ts";
import { previewOf } from "../../core/byte-text.ts";
import { parsePlace, type PlaceInTopic } from "../../core/record-row.ts";
import { exactDurationText } from "../../core/time-text.ts";
import {
  type CompletedPage,
  type JobWithResult,
  type ListedOutcome,
  loadOutcomes,
  loadResults,
} from "../../data/completed-jobs.ts";
import type { LiveQueue, QueueOverview } from "../../data/queues.ts";
import { Button, Segments, Select } from "../../components/controls.tsx";
import { DataTable, type TableColumn } from "../../components/data-table.tsx";
import { EmptyState, LoadNote } from "../../components/notes.tsx";
import { ClientText, Moment, PreviewText } from "../../components/texts.tsx";
import { useJobColumns } from "./job-columns.tsx";
import { attemptText, OutcomeBadge } from "./job-outcome.tsx";
import { JobPanel } from "./job-panel.tsx";
import { JobStateBadge, partitionChoices, QUEUE_LIST_MS, QUEUE_POLL_MS } from "./queue-details.tsx";

const PREVIEW_BYTES = 200;

function integerParameter(name: string): number | undefined {
  return /^\d{1,15}$/.test(parameter(name)) ? Number(parameter(name)) : undefined;
}

/** The jobs that have ended: those with results by time, or all of one partition by offset. */
export function CompletedTab({ state }: { state: QueueOverview }) {
  const { queue } = state;
  const { keepResultsMs, partitionCount } = queue;
  const showsResults = keepResultsMs !== undefined && parameter("show") !== "outcomes";
  const partition = Math.min(integerParameter("partition") ?? 0, partitionCount - 1);
  const place = parsePlace(parameter("job"));
  return (
    <>
      <div class="bar job-filter">
        {keepResultsMs !== undefined && (
          <Segments
            label="Show"
            choices={["Results", "All outcomes"]}
            value={showsResults ? "Results" : "All outcomes"}
            onChange={(choice) =>
              setParameters({
                show: choice === "Results" ? undefined : "outcomes",
                before: undefined,
              })
            }
          />
        )}
        {!showsResults && partitionCount > 1 && (
          <Select
            label="Partition"
            value={`${partition}`}
            options={partitionChoices(queue)}
            onChange={(chosen) => setParameters({ partition: chosen, before: undefined })}
          />
        )}
        <p class="muted">
          {showsResults
            ? `The jobs that succeeded, newest first. Results are kept for ${exactDurationText(keepResultsMs)}.`
            : "The jobs that have ended, from the highest offset down."}
          {keepResultsMs === undefined && " Set keepResultsMs on the queue to see results too."}
        </p>
      </div>
      <div class="jobs">
        {showsResults ? (
          <ResultList queue={queue} />
        ) : (
          <OutcomeList state={state} partition={partition} />
        )}
        {place && <JobPanel queue={queue} place={place} />}
      </div>
    </>
  );
}

function ResultList({ queue }: { queue: LiveQueue }) {
  const before = integerParameter("before");
  const loaded = useLoaded(() => loadResults(queue, before), [before], QUEUE_POLL_MS);
  const { link, record } = useJobColumns(queue.topic, loaded.data?.jobs ?? []);
  const columns: readonly TableColumn<JobWithResult>[] = [
    link,
    { title: "Outcome", variant: "extra", cell: () => <OutcomeBadge outcome="done" /> },
    { title: "Result", cell: (job) => <div class="lines clipped">{resultPreview(job)}</div> },
    {
      title: "Finished",
      variant: "extra",
      cell: (job) => (
        <div class="lines">
          <Moment timeMs={job.finishedMs} />
          <small>{attemptText(job)}</small>
        </div>
      ),
    },
    record,
  ];
  return <CompletedList loaded={loaded} columns={columns} />;
}

function resultPreview({ value, problem }: JobWithResult): ComponentChildren {
  if (value !== undefined)
    return <PreviewText preview={previewOf(value, PREVIEW_BYTES)} whenNull="" />;
  return <i class="muted">{problem === "" ? "nothing" : "not kept"}</i>;
}

function OutcomeList({ state, partition }: { state: QueueOverview; partition: number }) {
  const { queue, partitions } = state;
  const before = integerParameter("before");
  // Each poll starts at the newest end, without emptying the list whenever a job is added.
  const end = useRef<number>(undefined);
  end.current = partitions.find((each) => each.partition === partition)?.endOffset;
  const loaded = useLoaded(
    () => loadOutcomes(queue, partition, Math.min(before ?? Infinity, end.current ?? 0)),
    [partition, before, end.current === undefined],
    QUEUE_LIST_MS,
  );
  const { link, record } = useJobColumns(queue.topic, loaded.data?.jobs ?? []);
  const columns: readonly TableColumn<ListedOutcome>[] = [
    link,
    {
      title: "Outcome",
      cell: ({ outcome, isStillDead }) =>
        isStillDead ? <JobStateBadge state="dead" /> : <OutcomeBadge outcome={outcome} />,
    },
    {
      title: "Last error",
      isWide: true,
      cell: ({ failure }) =>
        failure && (
          <div class="lines clipped">
            <ClientText text={failure.message} />
            <small class="mono">
              <ClientText text={failure.code} />
            </small>
          </div>
        ),
    },
    record,
  ];
  if (end.current === undefined) return <p>Partition {partition} does not respond.</p>;
  return <CompletedList loaded={loaded} columns={columns} />;
}

function CompletedList<Job extends PlaceInTopic>({
  loaded,
  columns,
}: {
  loaded: Loaded<CompletedPage<Job>>;
  columns: readonly TableColumn<Job>[];
}) {
  const { jobs, next } = loaded.data ?? {};
  const isFirst = integerParameter("before") === undefined;
  const isOnlyPage = isFirst && next === undefined;
  return (
    <div class="stack">
      <LoadNote of={loaded} />
      {jobs?.length === 0 ? (
        <div class="card">
          <EmptyState title={isOnlyPage ? "No completed jobs" : "No completed jobs on this page"}>
            {next !== undefined && <p>Press Older to search further back.</p>}
          </EmptyState>
        </div>
      ) : (
        jobs && <DataTable label="Completed jobs" columns={columns} rows={jobs} />
      )}
      {!isOnlyPage && (
        <div class="bar end">
          <Button
            label="Newest"
            isDisabled={isFirst}
            onClick={() => setParameters({ before: undefined })}
          />
          <Button
            label="Older"
            isDisabled={next === undefined}
            onClick={() => navigate(linkWith({ before: next }))}
          />
        </div>
      )}
    </div>
  );
}
