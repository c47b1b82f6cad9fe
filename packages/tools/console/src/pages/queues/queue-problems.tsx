import type { QueueFailure, QueuePartition } from "@stratalog/protocol";
import { browserClock } from "../../browser/browser-time.ts";
import { linkTo } from "../../browser/route.ts";
import { visible } from "../../core/byte-text.ts";
import { plural, totalOf } from "../../core/count-text.ts";
import { placeText } from "../../core/record-row.ts";
import { durationText } from "../../core/time-text.ts";
import type { LiveQueue, QueueOverview } from "../../data/queues.ts";
import { Callout } from "../../components/notes.tsx";
import { queueLink, rateLimitText } from "./queue-details.tsx";

const PARTITIONS_NAMED = 8;

const UNSEEN = "Later records count as waiting, but are not listed or delivered yet.";
/** What each bound means, and what helps. */
const BOUNDS: Readonly<Record<string, readonly [meaning: string, remedy: string]>> = {
  entries: [
    "the queue is tracking the maximum number of jobs",
    `${UNSEEN} Add workers, or revive or purge dead jobs.`,
  ],
  "look-ahead": [
    "the queue has reached its look-ahead limit while searching for unblocked keys",
    `${UNSEEN} Add workers, or cancel the job that blocks the other jobs with its key.`,
  ],
  locks: [
    "workers hold the maximum number of locks",
    "No job is delivered there until a lock is released. Check the locked jobs for stuck workers.",
  ],
  hold: [
    "producers get QUEUE_FULL",
    "The oldest unfinished job is preventing the deletion of too many records.",
  ],
};

/** "partition 3", "partitions 1, 4". */
export function partitionsText(items: readonly { readonly partition: number }[]): string {
  const named = items.slice(0, PARTITIONS_NAMED).map(({ partition }) => partition);
  const more = items.length > named.length ? ` and ${items.length - named.length} more` : "";
  return `partition${items.length === 1 ? "" : "s"} ${named.join(", ")}${more}`;
}

export function isLeaderless({ error }: QueueFailure): boolean {
  return ["LEADER_NOT_AVAILABLE", "NOT_LEADER", "BROKER_NOT_AVAILABLE"].includes(error?.code ?? "");
}

/** Names the partitions that an answer leaves out. `things` are what is missing. */
export function MissingPartitions(props: { things: string; failures: readonly QueueFailure[] }) {
  const { things, failures } = props;
  if (failures.length === 0) return null;
  const other = failures.find((each) => !isLeaderless(each));
  const subject = failures.length === 1 ? "it has" : "they have";
  return (
    <Callout tone="warn">
      {things} leave out {partitionsText(failures)}:{" "}
      {other === undefined
        ? `${subject} no leader that can be reached`
        : visible(other.error?.message ?? "no response")}
      .
    </Callout>
  );
}

/** Everything that keeps a queue from its work, each with what to do. */
export function QueueProblems({ state }: { state: QueueOverview }) {
  const { queue, partitions, failures, busiestKeys } = state;
  const lostCount = totalOf(partitions, (each) => each.lostCount);
  return (
    <>
      <MissingPartitions things="The counts" failures={failures} />
      {queue.paused && (
        <Callout tone="plain">
          The queue is paused: jobs can be added, but none is delivered. Workers finish those that
          they hold.
        </Callout>
      )}
      {!queue.paused && queue.throttle && (
        <Callout tone="plain">
          {throttleText(queue)} Waiting jobs use no attempts, and more workers would not help.
        </Callout>
      )}
      {!queue.paused && busiestKeys.some(({ atLimit, waiting }) => atLimit && waiting > 0) && (
        <Callout tone="plain">
          <p>
            Some jobs wait because their key is at its limit of{" "}
            {plural(queue.maxRunningPerKey ?? 0, "running job")}. See the{" "}
            <a href={queueLink(queue, "keys")}>busiest keys</a>.
          </p>
        </Callout>
      )}
      {[...new Set(partitions.flatMap(({ bounds }) => bounds))].map((bound) => (
        <ReachedBound
          key={bound}
          queue={queue}
          bound={bound}
          partitions={partitions.filter(({ bounds }) => bounds.includes(bound))}
        />
      ))}
      {lostCount > 0 && (
        <Callout tone="warn">
          The queue has lost <b>{plural(lostCount, "job")}</b> whose records were deleted before
          they were done
          {queue.holdsRecords ? "" : ". Retention does not wait for this queue"}.
        </Callout>
      )}
    </>
  );
}

function throttleText({ throttle, rate, maxRunning }: LiveQueue): string {
  const { reason, untilMs = 0 } = throttle ?? {};
  if (reason === "held") {
    const leftMs = Math.max(1_000, untilMs - browserClock.wallMs());
    return `A worker has put the queue on hold for another ${durationText(leftMs)}.`;
  }
  if (reason === "rate" && rate) return `The queue is at its rate limit of ${rateLimitText(rate)}.`;
  if (reason === "maxRunning" && maxRunning !== undefined)
    return `The queue is at its limit of ${plural(maxRunning, "running job")}.`;
  return "A limit of the queue holds jobs back.";
}

function ReachedBound(props: {
  queue: LiveQueue;
  bound: string;
  partitions: readonly QueuePartition[];
}) {
  const { queue, bound, partitions } = props;
  const [meaning, remedy] = BOUNDS[bound] ?? [`the limit "${bound}" is reached`, ""];
  const [{ partition, doneOffset: offset } = { partition: 0, doneOffset: 0 }] = partitions;
  return (
    <Callout tone={bound === "hold" ? "bad" : "warn"}>
      <p>
        <b>
          In {partitionsText(partitions)}, {meaning}.
        </b>{" "}
        {queue.throttle && remedy.startsWith(UNSEEN) ? UNSEEN : remedy}
        {bound === "hold" && (
          <>
            {" "}
            Complete or cancel{" "}
            <a href={queueLink(queue, "", { job: placeText({ partition, offset }) })}>that job</a>,
            or raise <a href={linkTo(["topics", queue.topic, "settings"])}>hold.max.bytes</a>.
          </>
        )}
      </p>
    </Callout>
  );
}
