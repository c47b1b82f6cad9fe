import { sleep } from "@stratalog/base";
import { deadLetterTopicOf } from "@stratalog/client";
import { redriveGroupOf } from "@stratalog/client/internal";
import { browserClock, browserTimers } from "../browser/browser-time.ts";
import { totalOf } from "../core/count-text.ts";
import { answered, callApi } from "./api.ts";
import { loadMailbox, type Mailbox } from "./dead-letters.ts";
import { type GroupProgress, listAllGroups, progressOfListed } from "./groups.ts";
import { listVisibleQueues, loadQueue, type QueueOverview } from "./queues.ts";
import { may } from "./session.ts";

/** Each queue, group and dead-letter topic takes calls of its own, so they are checked in steps. */
const STEP_ITEMS = 50;
const STALL_MS = 1_000;

/** "first" takes one step through each list, which bounds the cost on a large cluster. */
export type CheckScope = "first" | "all";

/** The state of everything in which work can get stuck, as far as the viewer may see it. */
export interface Concerns {
  readonly atMs: number;
  readonly queues: readonly QueueOverview[];
  /** Only those that lag without members, and whose offsets do not advance. */
  readonly groups: readonly GroupProgress[];
  readonly mailboxes: readonly Mailbox[];
  /** The names of the topics whose restore has not finished. */
  readonly restoring: readonly string[];
  /** How many were beyond the scope. */
  readonly skippedCount: number;
  /** Whether a broker or a partition gave no answer. */
  readonly isPartial: boolean;
}

export async function loadConcerns(scope: CheckScope): Promise<Concerns> {
  const [allQueues, { groups: allGroups, gap }, { topics }] = await Promise.all([
    listVisibleQueues(),
    listAllGroups(),
    callApi("getMetadata", { allTopics: true }),
  ]);
  const emptyGroups = allGroups.filter(({ memberCount }) => memberCount === 0);
  // Without the redrive's progress, letters that were sent back would count as waiting.
  const letterTopics = topics
    .map(({ name }) => name)
    .filter((name) => name.endsWith(deadLetterTopicOf("")))
    .filter((name) => may("fetch", name) && may("describeGroup", redriveGroupOf(name)));
  const checks = await Promise.all([
    check(allQueues, scope, (some) => answered(some.map(loadQueue))),
    check(emptyGroups, scope, progressOfListed),
    check(letterTopics, scope, (some) => answered(some.map(loadMailbox))),
  ]);
  const [{ states: queues }, { states: groups }, { states: mailboxes }] = checks;
  return {
    atMs: browserClock.wallMs(),
    queues,
    groups: await onlyStalled(groups.filter(({ lag }) => lag > 0)),
    mailboxes,
    restoring: topics.filter(({ isRestoring }) => isRestoring).map(({ name }) => name),
    skippedCount: totalOf<Check<unknown>>(checks, ({ skippedCount }) => skippedCount),
    isPartial:
      gap !== undefined ||
      checks.some(({ isPartial }) => isPartial) ||
      queues.some(({ failures }) => failures.length > 0) ||
      groups.some(({ partitions }) => partitions.some(({ end }) => end === undefined)) ||
      mailboxes.some(({ leaderlessCount }) => leaderlessCount > 0),
  };
}

/** A projection in time order joins no group, so only its moving offsets show that it runs. */
async function onlyStalled(groups: readonly GroupProgress[]): Promise<readonly GroupProgress[]> {
  if (groups.length > 0) await sleep(browserTimers, STALL_MS);
  const { states } = await check(groups, "all", (some) =>
    answered(some.map(({ group: { groupId } }) => callApi("describeGroup", { groupId }))),
  );
  const sumOf = ({ offsets }: GroupProgress["group"]): number =>
    totalOf(offsets, ({ offset }) => offset);
  const later = new Map(states.map((group) => [group.groupId, sumOf(group)]));
  return groups.filter(({ group }) => (later.get(group.groupId) ?? 0) <= sumOf(group));
}

interface Check<State> extends Pick<Concerns, "skippedCount" | "isPartial"> {
  readonly states: readonly State[];
}

async function check<Item, State>(
  items: readonly Item[],
  scope: CheckScope,
  load: (some: readonly Item[]) => Promise<readonly State[]>,
): Promise<Check<State>> {
  const count = scope === "all" ? items.length : Math.min(items.length, STEP_ITEMS);
  const states: State[] = [];
  for (let at = 0; at < count; at += STEP_ITEMS)
    states.push(...(await load(items.slice(at, at + STEP_ITEMS))));
  return { states, skippedCount: items.length - count, isPartial: states.length < count };
}
