import type { JobCounts, QueueDescription, QueueRate } from "@stratalog/protocol";
import { linkTo, type RouteParameters } from "../../browser/route.ts";
import { countText, plural } from "../../core/count-text.ts";
import { durationText, exactDurationText } from "../../core/time-text.ts";
import type { QueueOverview } from "../../data/queues.ts";
import { Badge, type Tone } from "../../components/notes.tsx";
import { ClientText } from "../../components/texts.tsx";

export const QUEUE_POLL_MS = 3_000;
export const QUEUE_LIST_MS = 10_000;

/** How the states of jobs are shown, in the order of a job's life. */
export const STATE_BADGES = [
  { state: "waiting", label: "Waiting", tone: "plain" },
  { state: "delayed", label: "Delayed", tone: "plain" },
  { state: "locked", label: "Locked", tone: "good" },
  { state: "retrying", label: "Retrying", tone: "warn" },
  { state: "dead", label: "Dead", tone: "bad" },
] as const satisfies readonly { state: keyof JobCounts; label: string; tone: Tone }[];

/** The name alone means the queue that was created, so only that of a share group needs its topic. */
export function queueLink(
  { name, topic, joined }: QueueDescription,
  tab = "",
  parameters: RouteParameters = {},
): string {
  const path = tab === "" ? ["queues", name] : ["queues", name, tab];
  return linkTo(path, { topic: joined ? topic : undefined, ...parameters });
}

export function QueueLink({ queue }: { queue: QueueDescription }) {
  return (
    <a href={queueLink(queue)}>
      <ClientText text={queue.name} />
    </a>
  );
}

export function JobStateBadge({ state }: { state: string }) {
  const known = STATE_BADGES.find((each) => each.state === state);
  return <Badge tone={known?.tone ?? "plain"}>{known?.label ?? state}</Badge>;
}

const THROTTLE_LABELS: Readonly<Record<string, string>> = {
  rate: "Rate-limited",
  maxRunning: "Concurrency-limited",
  held: "Held",
};

/** What keeps a queue from its work; nothing for one that runs. */
export function QueueBadges({ state: { queue, partitions, failures } }: { state: QueueOverview }) {
  return (
    <>
      {queue.paused && <Badge tone="warn">Paused</Badge>}
      {!queue.paused && queue.throttle && (
        <Badge>{THROTTLE_LABELS[queue.throttle.reason] ?? "Limited"}</Badge>
      )}
      {partitions.some(({ bounds }) => bounds.length > 0) && <Badge tone="warn">At a limit</Badge>}
      {failures.length > 0 && (
        <Badge tone="bad">{plural(failures.length, "partition")} unavailable</Badge>
      )}
    </>
  );
}

/** A count or the age of the oldest job over all partitions; undefined when none has answered. */
export function figureText(
  { counts, partitions, failures }: QueueOverview,
  figure: keyof JobCounts,
): string | undefined {
  if (partitions.length === 0) return undefined;
  const text = figure === "oldestMs" ? oldestText(counts) : countText(counts[figure]);
  return text !== undefined && failures.length > 0 ? `≥ ${text}` : text;
}

export function oldestText({ waiting, oldestMs }: JobCounts): string | undefined {
  return waiting === 0 ? undefined : durationText(oldestMs);
}

export function rateLimitText({ max, perMs }: QueueRate): string {
  return `${plural(max, "job")} in ${exactDurationText(perMs)}`;
}

export function partitionChoices({ partitionCount: length }: QueueDescription) {
  return Array.from({ length }, (_, number) => [`${number}`, `Partition ${number}`] as const);
}
