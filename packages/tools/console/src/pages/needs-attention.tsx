import { useState } from "preact/hooks";
import { momentText } from "../browser/calendar.ts";
import { useLoaded } from "../browser/loading.ts";
import { linkTo } from "../browser/route.ts";
import { countText, plural } from "../core/count-text.ts";
import { type CheckScope, type Concerns, loadConcerns } from "../data/concerns.ts";
import { may } from "../data/session.ts";
import { Button } from "../components/controls.tsx";
import { Callout, LoadNote, type Tone } from "../components/notes.tsx";
import { ClientText } from "../components/texts.tsx";
import { queueLink } from "./queues/queue-details.tsx";

const POLL_MS: Readonly<Record<CheckScope, number>> = { first: 15_000, all: 300_000 };
const FOLDED_LINES = 6;
/** Brokers do not list workers, but an idle one would have taken a job within this time. */
const UNTAKEN_MS = 5_000;

interface Line {
  readonly tone: Tone;
  readonly subject: string;
  readonly link: string;
  readonly count: number;
  readonly problem: string;
}

/** Work that stays undone until a person acts, with a link to the page on which they can. */
export function NeedsAttention() {
  const [scope, setScope] = useState<CheckScope>("first");
  const [isFolded, setFolded] = useState(true);
  const loaded = useLoaded(() => loadConcerns(scope), [scope], POLL_MS[scope]);
  const concerns = loaded.data;
  const lines = concerns ? linesOf(concerns) : [];
  const shown = isFolded ? lines.slice(0, FOLDED_LINES) : lines;
  const isClear = concerns !== undefined && !concerns.isPartial && lines.length === 0;
  const seesAll = may("fetch", "*") && may("describeGroup", "*");
  return (
    <section class="card padded stack tight concerns" aria-label="Needs attention">
      <div class="bar apart">
        <h2>{isClear ? "Queues and groups" : "Needs attention"}</h2>
        {concerns && <small>Checked at {momentText(concerns.atMs).slice(11, 19)}</small>}
      </div>
      <LoadNote of={loaded} />
      {concerns?.isPartial && (
        <Callout tone="warn">
          {lines.length === 0
            ? "Cannot tell whether anything needs attention"
            : "There may be more"}
          , because a broker or a partition did not respond.
        </Callout>
      )}
      {isClear && (
        <p class="muted">
          Found no dead jobs, dead letters, unattended backlogs or unfinished restores
          {concerns.skippedCount > 0 && " in the part that was checked"}
          {seesAll ? "." : ", among those that you have permission to see."}
        </p>
      )}
      <ul class="stack tight">
        {shown.map(({ tone, subject, link, problem }) => (
          <li key={link} data-tone={tone}>
            <p>
              <a href={link}>
                <ClientText text={subject} />
              </a>{" "}
              {problem}
            </p>
          </li>
        ))}
      </ul>
      {shown.length < lines.length && (
        <div>
          <Button label={`Show all ${countText(lines.length)}`} onClick={() => setFolded(false)} />
        </div>
      )}
      {lines.length > 0 && !seesAll && (
        <p class="muted">There may be more, among those that you have no permission to see.</p>
      )}
      {concerns && concerns.skippedCount > 0 && (
        <div class="bar">
          <p class="muted">
            To limit the load, the check skipped {countText(concerns.skippedCount)} of the queues,
            groups and dead-letter topics.
          </p>
          <Button label="Check all" onClick={() => setScope("all")} />
        </div>
      )}
    </section>
  );
}

function amount(count: number, noun: string, isPartial: boolean): string {
  return `${isPartial ? "at least " : ""}${plural(count, noun)}`;
}

/** Failures come before backlogs, and within each kind the largest comes first. */
function linesOf({ queues, groups, mailboxes, restoring }: Concerns): readonly Line[] {
  const kinds: readonly (readonly Line[])[] = [
    restoring.map((topic) => ({
      tone: "bad",
      subject: `Topic ${topic}`,
      link: linkTo(["topics", topic]),
      count: 1,
      problem: "is not fully restored. If its restore has stopped, run the same command again",
    })),
    queues.map(({ queue, counts: { dead }, failures }) => ({
      tone: "bad",
      subject: `Queue ${queue.name}`,
      link: queueLink(queue, "", { state: "dead" }),
      count: dead,
      problem: `has ${amount(dead, "dead job", failures.length > 0)}`,
    })),
    mailboxes.map(({ topic, waitingCount, leaderlessCount }) => ({
      tone: "bad",
      subject: `Topic ${topic}`,
      link: linkTo(["dead-letters", topic]),
      count: waitingCount,
      problem: `has ${amount(waitingCount, "dead letter", leaderlessCount > 0)}`,
    })),
    queues
      .filter(
        ({ queue, counts: { locked, oldestMs } }) =>
          queue.paused || (locked === 0 && !queue.throttle && oldestMs >= UNTAKEN_MS),
      )
      .map(({ queue, counts: { waiting }, failures }) => ({
        tone: "warn",
        subject: `Queue ${queue.name}`,
        link: queueLink(queue),
        count: waiting,
        problem: queue.paused
          ? `is paused with ${amount(waiting, "waiting job", failures.length > 0)}`
          : `has ${amount(waiting, "waiting job", failures.length > 0)}, and no worker is running one${failures.length > 0 ? " in the partitions that answered" : ""}`,
      })),
    groups.map(({ group: { groupId }, lag, isPartial }) => ({
      tone: "warn",
      subject: `Group ${groupId}`,
      link: linkTo(["groups", groupId]),
      count: lag,
      problem: `has no members and is ${amount(lag, "record", isPartial)} behind`,
    })),
  ];
  return kinds.flatMap((lines) =>
    lines.filter(({ count }) => count > 0).sort((a, b) => b.count - a.count),
  );
}
