import { CodedError } from "@stratalog/base";
import type { Admin, PartitionDescription, TopicPartition } from "@stratalog/client";
import type { Goal } from "./await-goal.ts";
import { sharingWarning } from "./machines.ts";
import { brokerNames } from "./repairs-text.ts";
import type { ChangeCall, AcceptedChange } from "./run-change.ts";

/** A move as the command line names it. */
export interface MoveRequest extends TopicPartition {
  /** Brokers that lose their replica. When undefined, `to` is the complete new list of brokers. */
  readonly from: readonly number[] | undefined;
  readonly to: readonly number[];
}

/** Begins `strata cluster move`. */
export async function move(
  admin: Admin,
  request: MoveRequest,
  call: ChangeCall,
): Promise<AcceptedChange> {
  const { topic, partition } = request;
  const before = brokersBefore(await describe(admin, request, call));
  const after = brokersAfter(before, request);
  const { brokers } = await admin.describeCluster({ signal: call.signal });
  await admin.movePartition({ topic, partition, brokers: after }, call);
  const json = { topic, partition, before, after };
  const goal = placementGoal(admin, json, call);
  if (before.join() === after.join()) return { text: goal.text, json };
  return {
    text: `${topic}/${partition} moves from ${brokerNames(before)} to ${after.join(", ")}`,
    json,
    warnings: [sharingWarning(brokers, after)],
    goal,
  };
}

/** Begins `strata cluster move --cancel`. */
export async function cancelMove(
  admin: Admin,
  place: TopicPartition,
  call: ChangeCall,
): Promise<AcceptedChange> {
  const wasMoving = await admin.cancelMove(place, call);
  const json = { ...place, after: brokersBefore(await describe(admin, place, call)) };
  const name = `${place.topic}/${place.partition}`;
  if (!wasMoving) return { text: `${name} is not moving`, json };
  return {
    text: `${name} returns to ${brokerNames(json.after)}`,
    json,
    goal: placementGoal(admin, json, call),
  };
}

/**
 * The partition's brokers after the move: `to[i]` takes the place of `from[i]`. Repeating a
 * finished move changes nothing.
 */
export function brokersAfter(
  before: readonly number[],
  { topic, partition, from, to }: MoveRequest,
): readonly number[] {
  if (from === undefined) return to;
  const holds = (id: number): boolean => before.includes(id);
  if (to.every(holds) && !from.some(holds)) return before;
  if (from.every(holds) && !to.some(holds)) return before.map((id) => to[from.indexOf(id)] ?? id);
  const message =
    `${topic}/${partition} is on ${brokerNames(before)}: --from must name some of these ` +
    "brokers, and --to must name others";
  throw new CodedError("INVALID_REQUEST", message);
}

/** The goal that the partition is on the brokers `after`, with no move under way. */
function placementGoal(
  admin: Admin,
  wanted: TopicPartition & { readonly after: readonly number[] },
  call: ChangeCall,
): Goal {
  const name = `${wanted.topic}/${wanted.partition}`;
  return {
    text: `${name} is on ${brokerNames(wanted.after)}`,
    includes: (repair) => repair.name === name,
    check: async () => {
      const now = await describe(admin, wanted, call);
      if ((now.move?.after ?? now.replicas).join() !== wanted.after.join()) return "superseded";
      return now.move === undefined ? "done" : "pending";
    },
  };
}

/** The brokers of a partition; during a move, those that it had before. */
function brokersBefore(partition: PartitionDescription): readonly number[] {
  return partition.move?.before ?? partition.replicas;
}

async function describe(
  admin: Admin,
  { topic, partition }: TopicPartition,
  call: ChangeCall,
): Promise<PartitionDescription> {
  const { partitions } = await admin.describeTopic(topic, { signal: call.signal });
  const found = partitions[partition];
  if (found !== undefined) return found;
  const message = `topic ${topic} has partitions 0 to ${partitions.length - 1}, not ${partition}`;
  throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message);
}
