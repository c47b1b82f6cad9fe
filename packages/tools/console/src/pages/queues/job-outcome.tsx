import { useLoaded } from "../../browser/loading.ts";
import { placeText, type PlaceInTopic } from "../../core/record-row.ts";
import { durationText } from "../../core/time-text.ts";
import { type JobWithResult, loadResult } from "../../data/completed-jobs.ts";
import type { LiveQueue } from "../../data/queues.ts";
import { DetailList } from "../../components/layout.tsx";
import { Badge, Callout, LoadNote, type Tone } from "../../components/notes.tsx";
import { ClientText, Moment } from "../../components/texts.tsx";
import { ValueView } from "../../components/value-view.tsx";

type Appearance = readonly [label: string, tone: Tone, meaning: string];

const UNKNOWN: Appearance = ["Unknown", "plain", "the queue does not remember how it ended"];
const APPEARANCES: Readonly<Record<string, Appearance>> = {
  done: ["Done", "good", "a worker completed it"],
  // Brokers do not remember what removed a dead job.
  dead: [
    "Failed and removed",
    "plain",
    "it was dead, and was then cancelled, purged or removed by age",
  ],
  cancelled: ["Cancelled", "plain", "it was cancelled or purged"],
  replaced: ["Replaced", "plain", "another job with its key took its place"],
  lost: ["Lost", "warn", "its record was deleted before it was done"],
};

export function OutcomeBadge({ outcome }: { outcome: string }) {
  const [label, tone] = APPEARANCES[outcome] ?? UNKNOWN;
  return <Badge tone={tone}>{label}</Badge>;
}

export function attemptText({ attempt, startedMs, finishedMs }: JobWithResult): string {
  return `${durationText(Math.max(0, finishedMs - startedMs))}, attempt ${attempt}`;
}

/** How a job has left its queue, and what it returned. */
export function FinishedJobDetails(props: {
  queue: LiveQueue;
  place: PlaceInTopic;
  outcome: string;
}) {
  const { queue, place, outcome } = props;
  const [, , meaning] = APPEARANCES[outcome] ?? UNKNOWN;
  return (
    <>
      <div class="bar">
        <OutcomeBadge outcome={outcome} />
        <p>This job is finished: {meaning}.</p>
      </div>
      {outcome === "done" && queue.keepResultsMs !== undefined && (
        <ResultDetails queue={queue} place={place} />
      )}
    </>
  );
}

function ResultDetails({ queue, place }: { queue: LiveQueue; place: PlaceInTopic }) {
  const loaded = useLoaded(() => loadResult(queue, place), [placeText(place)]);
  const job = loaded.data;
  if (job === undefined) return <LoadNote of={loaded} />;
  if (job === null) {
    return <p class="muted">Its result has expired, or the queue did not keep results yet.</p>;
  }
  return (
    <>
      <DetailList
        details={{
          Finished: <Moment timeMs={job.finishedMs} />,
          Took: attemptText(job),
          Worker: <ClientText text={job.worker} />,
        }}
      />
      <h3>Result</h3>
      {job.value !== undefined ? (
        <ValueView bytes={job.value} fileName={`${queue.name}-${placeText(place)}-result`} />
      ) : job.problem === "" ? (
        <p class="muted">The handler returned nothing.</p>
      ) : (
        <Callout tone="warn">
          The result was not kept: <ClientText text={job.problem} />
        </Callout>
      )}
    </>
  );
}
