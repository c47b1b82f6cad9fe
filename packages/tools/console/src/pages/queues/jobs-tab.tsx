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
import { openDialog } from "../../components/dialog.tsx";
import { EmptyState, LoadNote, UnknownState } from "../../components/notes.tsx";
import { useTyped } from "../records/query-controls.tsx";
import { FindJobDialog } from "./find-job-dialog.tsx";
import { MatchingJobs } from "./matching-jobs.tsx";
import { JobList } from "./job-list.tsx";
import { JobPanel } from "./job-panel.tsx";
import { STATE_BADGES, partitionChoices, QUEUE_POLL_MS } from "./queue-details.tsx";
import { MissingPartitions } from "./queue-problems.tsx";

const ALL = "All";

const chosenState = () => STATE_BADGES.find(({ state }) => state === parameter("state"));

/** Another selection begins at its first page. */
const select = (changes: RouteParameters): void =>
  setParameters({ ...changes, start: undefined, page: undefined });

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
  const [code = "", message = ""]: readonly string[] = JSON.parse(useTyped("code", "error"));
  const text = message.trim();
  const selection = JSON.stringify([filter.states, filter.partition, code, text]);
  const place = parsePlace(parameter("job"));
  return (
    <>
      <JobFilterBar queue={queue} />
      <div class="jobs">
        <div class="stack">
          {text === "" ? (
            <ListedJobs key={selection} queue={queue} filter={filter} />
          ) : (
            <MatchingJobs key={selection} queue={queue} filter={filter} text={text} />
          )}
        </div>
        {place && <JobPanel queue={queue} place={place} />}
      </div>
    </>
  );
}

/** One page of jobs. Another filter needs another `key`. */
function ListedJobs({ queue, filter }: { queue: LiveQueue; filter: JobFilter }) {
  const start = parsePlace(parameter("start"));
  const loaded = useLoaded(
    () => loadJobs(queue, filter, start),
    [parameter("start")],
    QUEUE_POLL_MS,
  );
  const { jobs = [], failures = [], next } = loaded.data ?? {};
  const isPartial = failures.length > 0;
  const isEmpty = Object.keys(filter).length === 0 && start === undefined && jobs.length === 0;
  const empty = isPartial ? <UnknownState things="jobs" /> : <NoJobs queue={queue} />;
  return (
    <>
      <MissingPartitions things="The listed jobs" failures={failures} />
      <LoadNote of={loaded} />
      {loaded.data &&
        (isEmpty ? empty : <JobList queue={queue} jobs={jobs} isPartial={isPartial} />)}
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
      <SearchBox
        label="Error message"
        value={parameter("error")}
        onChange={(error) => select({ error })}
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
