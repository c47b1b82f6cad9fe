import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { useLoaded } from "../../browser/loading.ts";
import { countText, plural } from "../../core/count-text.ts";
import { type JobSearch, searchJobs } from "../../data/job-search.ts";
import { type JobFilter, type LiveQueue, PAGE_JOBS } from "../../data/queues.ts";
import { Button } from "../../components/controls.tsx";
import { paged } from "../../components/data-table.tsx";
import { Callout, LoadNote } from "../../components/notes.tsx";
import { JobList } from "./job-list.tsx";
import { MissingPartitions } from "./queue-problems.tsx";

/** A search downloads every job that the other filters select, so it is bounded and seldom repeated. */
const SEARCHED_JOBS_MAX = 50_000;
const SEARCH_MS = 30_000;

/** The jobs whose last error's message contains `text`. Another search needs another `key`. */
export function MatchingJobs(props: { queue: LiveQueue; filter: JobFilter; text: string }) {
  const { queue, filter, text } = props;
  const [jobsMax, setJobsMax] = useState(SEARCHED_JOBS_MAX);
  const ending = useMemo(() => new AbortController(), [jobsMax]);
  useLayoutEffect(() => () => ending.abort(), [ending]);
  const load = () => searchJobs(queue, filter, { text, jobsMax, signal: ending.signal });
  const loaded = useLoaded(load, [jobsMax], SEARCH_MS);
  const search = loaded.data;
  if (search === undefined) return <LoadNote of={loaded} />;
  const { matches, searchedCount, blankCount, cutCount, isStopped, failures } = search;
  const { rows, pager } = paged(matches, PAGE_JOBS);
  return (
    <>
      <LoadNote of={loaded} />
      <MissingPartitions things="The matches" failures={failures} />
      {isStopped && (
        <Callout tone="warn">
          <div class="bar apart">
            <p>To limit the load, the search stopped after {plural(searchedCount, "job")}.</p>
            <Button label="Search all" onClick={() => setJobsMax(Infinity)} />
          </div>
        </Callout>
      )}
      {blankCount > 0 && (
        <Callout tone="warn">
          No message is stored for {plural(blankCount, "failed job")}. A partition keeps only its
          newest 10,000 messages.
        </Callout>
      )}
      {cutCount > 0 && (
        <Callout tone="warn">
          Only the start of {plural(cutCount, "other message")} could be searched. A queue keeps the
          first 200 bytes.
        </Callout>
      )}
      {(matches.length > 0 || !isPartial(search)) && (
        <div class="bar apart">
          <p role="status">
            <b>
              {isPartial(search) ? "At least " : ""}
              {countText(matches.length)} found
            </b>{" "}
            in {plural(searchedCount, "job")}
          </p>
          {pager}
        </div>
      )}
      <JobList queue={queue} jobs={rows} isPartial={isPartial(search)} />
    </>
  );
}

function isPartial({ isStopped, failures, blankCount, cutCount }: JobSearch): boolean {
  return isStopped || failures.length + blankCount + cutCount > 0;
}
