import type { QueuedJob } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import {
  linkWith,
  navigate,
  parameter,
  type RouteParameters,
  setParameters,
} from "../../browser/route.ts";
import { parsePlace, placeText } from "../../core/record-row.ts";
import { addJobSnippet } from "../../core/snippets.ts";
import { type JobFilter, type LiveQueue, loadJobs } from "../../data/queues.ts";
import { CodeSample } from "../../components/code-sample.tsx";
import { Button, SearchBox, Segments, Select } from "../../components/controls.tsx";
import { DataTable, type TableColumn } from "../../components/data-table.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { EmptyState, LoadNote } from "../../components/notes.tsx";
import { ClientText } from "../../components/texts.tsx";
import { useTyped } from "../records/query-controls.tsx";
import { FindJobDialog } from "./find-job-dialog.tsx";
import { useJobColumns } from "./job-columns.tsx";
import { WaitsFor } from "./job-details.tsx";
import { JobPanel } from "./job-panel.tsx";
import { ProgressView } from "./progress-view.tsx";
import { STATE_BADGES, JobStateBadge, partitionChoices, QUEUE_POLL_MS } from "./queue-details.tsx";
import { MissingPartitions } from "./queue-problems.tsx";

const ALL = "All";

const chosenState = () => STATE_BADGES.find(({ state }) => state === parameter("state"));

/** Another selection begins at its first page. */
const select = (changes: RouteParameters): void => setParameters({ ...changes, start: undefined });

function jobFilterInRoute(): JobFilter {
  const [chosen, partition, code] = [chosenState(), parameter("partition"), parameter("code")];
  return {
    ...(chosen && { states: [chosen.state] }),
    ...(/^\d{1,9}$/.test(partition) && { partition: Number(partition) }),
    ...(code !== "" && { code }),
  };
}

/** The jobs that the URL selects, and beside them the one that it names. */
export function JobsTab({ queue }: { queue: LiveQueue }) {
  const filter = jobFilterInRoute();
  const start = parsePlace(parameter("start"));
  const loaded = useLoaded(
    () => loadJobs(queue, filter, start),
    [chosenState(), filter.partition, useTyped("code"), parameter("start")],
    QUEUE_POLL_MS,
  );
  const { jobs = [], failures = [], next } = loaded.data ?? {};
  const place = parsePlace(parameter("job"));
  const isWhole = Object.keys(filter).length === 0 && start === undefined && failures.length === 0;
  return (
    <>
      <JobFilterBar queue={queue} />
      <MissingPartitions things="The listed jobs" failures={failures} />
      <div class="jobs">
        <div class="stack">
          <LoadNote of={loaded} />
          {loaded.data &&
            (isWhole && jobs.length === 0 ? (
              <NoJobs queue={queue} />
            ) : (
              <JobList queue={queue} jobs={jobs} />
            ))}
          {(start ?? next) && (
            <div class="bar end">
              <small class="grow">By partition, then by offset</small>
              <Button label="First page" isDisabled={!start} onClick={() => select({})} />
              <Button
                label="Next"
                isDisabled={!next}
                onClick={() => next && navigate(linkWith({ start: placeText(next) }))}
              />
            </div>
          )}
        </div>
        {place && <JobPanel queue={queue} place={place} />}
      </div>
    </>
  );
}

function JobFilterBar({ queue }: { queue: LiveQueue }) {
  return (
    <div class="bar job-filter">
      <Segments
        label="State"
        choices={[ALL, ...STATE_BADGES.map(({ label }) => label)]}
        value={chosenState()?.label ?? ALL}
        onChange={(label) =>
          select({ state: STATE_BADGES.find((each) => each.label === label)?.state })
        }
      />
      <Select
        label="Partition"
        value={parameter("partition")}
        options={[["", "All partitions"], ...partitionChoices(queue)]}
        onChange={(partition) => select({ partition })}
      />
      <SearchBox
        label="Exact error code"
        value={parameter("code")}
        onChange={(code) => select({ code })}
      />
      <Button
        icon="search"
        label="Find a job"
        onClick={() => openDialog(<FindJobDialog queue={queue} />)}
      />
    </div>
  );
}

function NoJobs({ queue }: { queue: LiveQueue }) {
  return (
    <div class="card">
      <EmptyState title="No jobs">
        <p>Jobs are listed until they are done. Add one from a terminal or a program.</p>
        <CodeSample snippet={addJobSnippet(queue)} />
      </EmptyState>
    </div>
  );
}

function JobList({ queue, jobs }: { queue: LiveQueue; jobs: readonly QueuedJob[] }) {
  const { link, record } = useJobColumns(queue.topic, jobs);
  const columns: readonly TableColumn<QueuedJob>[] = [
    link,
    { title: "State", cell: ({ state }) => <JobStateBadge state={state} /> },
    {
      title: "Waits for",
      cell: (job) => (
        <div class="lines">
          <WaitsFor job={job} queue={queue} />
          {job.progress !== "" && <ProgressView json={job.progress} isBrief />}
        </div>
      ),
    },
    { title: "Last error", isWide: true, cell: (job) => job.failure && <LastError job={job} /> },
    record,
    { title: "Priority", variant: "number extra", cell: ({ priority }) => priority },
  ];
  return <DataTable label="Jobs" columns={columns} rows={jobs} />;
}

function LastError({ job: { failure } }: { job: QueuedJob }) {
  const { code = "", message = "" } = failure ?? {};
  return (
    <div class="lines clipped">
      <ClientText text={message} />
      {code !== "" && (
        <a class="mono" title="List the jobs with this code" href={linkWith({ code, start: "" })}>
          <ClientText text={code} />
        </a>
      )}
    </div>
  );
}
