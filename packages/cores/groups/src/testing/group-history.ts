import { assert, type Random, unreachable } from "@stratalog/base";
import { groupStateName } from "../core/describe.ts";
import type { AssignorName } from "../core/group.ts";
import { ownedPartitionsOf } from "../core/owned-partitions.ts";
import { GroupWorld } from "./group-world.ts";

/** Subscriptions by number: names, prefixes, and both. */
const SUBSCRIPTIONS = [
  { topics: ["a"], prefixes: [] },
  { topics: ["a", "b"], prefixes: [] },
  { topics: ["b"], prefixes: [] },
  { topics: ["a"], prefixes: ["b"] },
  { topics: [], prefixes: ["b", "bc"] },
] as const;
const TOPICS = ["a", "b", "bc"] as const;

/** Events of members that poll, with their relative frequencies. */
export const POLLER_HAPPENINGS = {
  "restart-poller": 3,
  poll: 12,
  "lose-answer": 3,
  "follow-answer": 6,
  resubscribe: 2,
  "stop-poller": 1,
  "expire-poller": 0.5,
} as const;

/** Events of the cluster, with their relative frequencies. */
export const CLUSTER_HAPPENINGS = { "fail-over": 1, "set-topic": 1, "delete-topic": 0.5 } as const;

/** All events, with their relative frequencies. */
export const HAPPENINGS = {
  join: 3,
  "lose-join": 1,
  reconnect: 2,
  "break-stream": 1,
  "carry-out": 6,
  report: 6,
  leave: 2,
  crash: 1,
  expire: 1,
  "expire-unheard": 1,
  commit: 3,
  "send-offsets": 3,
  "send-anonymously": 2,
  "end-transaction": 3,
  ...POLLER_HAPPENINGS,
  ...CLUSTER_HAPPENINGS,
} as const;

/** One event. */
export interface Happening {
  readonly what: keyof typeof HAPPENINGS;
  /** Number of the member and of its producer, 0 to 3. */
  readonly member: number;
  /** Selects one of several subscriptions or topics. */
  readonly choice: number;
  /** Partitions of a topic that is created or grows. */
  readonly count: number;
}

const NAMES = Object.keys(HAPPENINGS) as readonly Happening["what"][];
const WEIGHT = Object.values(HAPPENINGS).reduce((sum, weight) => sum + weight, 0);

/** Draws a random event. */
export function drawHappening(random: Random): Happening {
  let left = random.fraction() * WEIGHT;
  const what = NAMES.find((name) => (left -= HAPPENINGS[name]) < 0) ?? "report";
  const [member, choice, count] = [random.below(4), random.below(60), 1 + random.below(9)];
  return { what, member, choice, count };
}

/** Statistics of one history. */
export interface HistoryOutcome {
  readonly commandCount: number;
  /** Members in the group at the end. */
  readonly settledMembers: number;
}

/** Runs a history and lets it settle; throws at the first violation. */
export function runHistory(
  assignor: AssignorName,
  happenings: Iterable<Happening>,
): HistoryOutcome {
  const world = new GroupWorld(assignor);
  for (const happening of happenings) {
    perform(world, happening);
    world.check();
  }
  world.settle();
  world.check();
  checkSettled(world);
  const settledMembers = world.group?.members.size ?? 0;
  return { commandCount: Math.round(world.nowMs / 1_000), settledMembers };
}

function perform(world: GroupWorld, { what, member: number, choice, count }: Happening): void {
  const member = world.members[number];
  const poller = world.pollers[number];
  const name = TOPICS[choice % TOPICS.length];
  const subscription = SUBSCRIPTIONS[choice % SUBSCRIPTIONS.length];
  if (
    member === undefined ||
    poller === undefined ||
    name === undefined ||
    subscription === undefined
  )
    return;
  switch (what) {
    case "join":
    case "lose-join":
      member.topics = subscription.topics;
      member.prefixes = subscription.prefixes;
      return world.join(member, { isNew: true, answer: what === "join" ? "heard" : "lost" });
    case "reconnect":
      if (member.isIn) world.join(member, { isNew: false, answer: choice < 40 ? "heard" : "lost" });
      return;
    case "break-stream":
      return member.breakStream();
    case "carry-out":
      return member.carryOut();
    case "report":
      return world.deliverReport(member);
    case "leave":
      return world.leave(member);
    case "crash":
      return member.drop();
    case "expire":
      member.drop();
      return world.expire(member);
    case "expire-unheard":
      return world.expire(member);
    case "commit":
      return world.commit(member, choice);
    case "send-offsets":
      return world.commit(member, choice, number);
    case "send-anonymously":
      return world.sendAnonymously(number, name, count);
    case "end-transaction":
      return world.endTransaction(number, choice < 40 ? "committed" : "aborted");
    case "restart-poller":
      world.stop(poller, choice < 50 ? "leave" : "crash");
      poller.start();
      return world.poll(poller, "heard");
    case "poll":
      return world.poll(poller, "heard");
    case "lose-answer":
      return world.poll(poller, "lost");
    case "follow-answer":
      return poller.carryOut();
    case "resubscribe":
      poller.subscription = subscription;
      return;
    case "stop-poller":
      return world.stop(poller, choice < 50 ? "leave" : "crash");
    case "expire-poller":
      return world.expirePoller(poller);
    case "fail-over":
      return world.failOver();
    case "set-topic":
      return world.setTopic(name, count);
    case "delete-topic":
      return world.deleteTopic(name);
    default:
      return unreachable(what, "happening");
  }
}

/** At the end each member reads its target, and together they read every subscribed partition. */
function checkSettled(world: GroupWorld): void {
  const { group } = world;
  if (group === undefined || group.members.size === 0) return;
  assert(groupStateName(group) === "stable", `the group is ${groupStateName(group)}`);
  const members = [...world.members, ...world.pollers];
  const owned = members.flatMap((member) => [...member.owned]).toSorted();
  const wanted = [...world.wanted()].toSorted();
  assert(owned.join() === wanted.join(), `owned are ${owned.join()}, wanted ${wanted.join()}`);
  for (const member of members) {
    const known = group.members.get(member.memberId);
    const held = known === undefined ? [] : [...ownedPartitionsOf(known).keys()];
    const isSame = held.toSorted().join() === [...member.owned].toSorted().join();
    assert(isSame, `${member.memberId} and the group see its partitions alike`);
  }
}
