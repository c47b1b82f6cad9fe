import { CodedError } from "@stratalog/base";
import { partitionName, type TopicPartition } from "../../core/topic-partition.ts";
import type { InputFacts, InputMove, StatesPosition } from "./states-verdict.ts";

const REPARTITION =
  "copy the input with `strata replay OLD --order-by time --json | " +
  "strata produce NEW --json --repartition`";
const REBUILD =
  "start the transform with a new group and a new topic for its states; it then sends its results again";

export const GROWN = "the number of partitions has changed, so keys have moved";
export const REPLACED =
  "the group has kept them in another topic, or in an earlier one of that name";

/** An offset at which an input's partition can go on. */
export interface NamedOffset extends TopicPartition {
  readonly offset: number;
}

/** The error that stops a transform whose states would be wrong at any offset. */
export function staleStates(place: TopicPartition, why: string): CodedError {
  const rebuild = why === GROWN ? `${REPARTITION}, and ${REBUILD}` : REBUILD;
  return mismatch(place, `${why}. To rebuild them, ${rebuild}`);
}

/** The error for states whose position does not tell each input's offset. */
export function unknownPosition(place: TopicPartition, { offsetSum }: StatesPosition): CodedError {
  const why =
    offsetSum === undefined
      ? "their last transaction is incomplete, and the group's offsets do not belong to them"
      : `the group's offsets in partition ${place.partition} do not add up to ${offsetSum}. ` +
        "Release 0.11.0 has stored only that sum, and they can go on at the offsets that it came from";
  return staleStates(place, why);
}

/** The error for a seek that would count records twice. Nothing has been committed since. */
export function soughtBack(place: TopicPartition): CodedError {
  const advice = "They go on at the group's offsets if the transform starts without that seek";
  return staleStates(place, `the consumer's offset was moved back. ${advice}`);
}

/** The error for states that can go on once the group is at `offsets`, of which `move` is one. */
export function movedOffsets(
  place: TopicPartition & { readonly group: string; readonly position: StatesPosition },
  move: InputMove,
  offsets: readonly NamedOffset[],
): CodedError {
  const { group, partition } = place;
  const { input, included, offset } = move;
  const commands = offsets.map((each) => resetCommand(group, each));
  const loss = included < offset ? `, without the deleted records from offset ${included} on` : "";
  // Release 0.11.0 has not stored which topics the states belong to.
  const doubt =
    place.position.inputs === undefined && input.basis === undefined
      ? `. If ${input.topic} was deleted and created again, bring the old one back with ` +
        "`strata topic restore` instead"
      : "";
  const text =
    `${causeOf(move)}${doubt}. They can go on at offset ${offset} of ${input.topic}/${partition}${loss}. ` +
    `To do so, stop the group and run \`${commands.join(" && ")}\`. To rebuild them instead, ${REBUILD}`;
  return mismatch(place, text, { offsets: JSON.stringify(offsets) });
}

/** The error for new states, or a further input, that would begin behind the input's offset 0. */
export function lateStart(
  { group, partition }: { readonly group: string; readonly partition: number },
  { topic, first, next }: InputFacts,
): CodedError {
  const reset = resetCommand(group, { topic, partition, offset: first });
  const why =
    next <= first
      ? 'were deleted. To begin without them, create the consumer with from: "earliest"'
      : `the group has already read or skipped. To include them, run \`${reset}\`. To begin ` +
        'without them, create the consumer with from: "latest", which keeps the offsets that the ' +
        "group has";
  const records = `the records of ${topic}/${partition} before offset ${next}`;
  const message = `the states would lack ${records}, which ${why}`;
  return new CodedError("INVALID_CONFIG", message, { details: { topic, partition } });
}

/** The failure of a record whose key has its states in another partition. */
export function misplacedKey(
  place: { topic: string; partition: number },
  home: number,
): CodedError {
  const message =
    `a record in ${place.topic}/${place.partition} can have no states, because its key belongs in ` +
    `partition ${home}. If a producer does not choose partitions as the SDK does, put a transform ` +
    "without states in front that sends each record again by its key. Clients of librdkafka need " +
    `partitioner=murmur2_random. If the topic has got more partitions, ${REPARTITION}`;
  return new CodedError("INVALID_REQUEST", message);
}

function resetCommand(group: string, { topic, partition, offset }: NamedOffset): string {
  const place = `--topic ${topic} --partition ${partition}`;
  return `strata group reset-offsets ${group} ${place} --to ${offset} --execute`;
}

function causeOf({ input: { topic, basis }, why, included, offset }: InputMove): string {
  if (why === "replaced") {
    return (
      `${topic} was deleted and created again. To get the old input back, delete the new one and ` +
      `run \`strata topic restore ${topic}\`. Otherwise every record of the new one will count`
    );
  }
  if (why === "shortened") {
    return (
      `${topic} was restored or created again, and lacks its records from offset ${offset} to ` +
      `${included}. The states include those, and count them twice if they are sent again`
    );
  }
  if (basis === undefined) {
    return (
      "the group was reset or deleted, or has run without its states. Going on sends the results " +
      "of the records since their last change again"
    );
  }
  if (why === "ahead") return `they were restored from an older backup, or ${REPLACED}`;
  if (basis.isReset === true) return "the group's offset was moved back";
  return (
    "the group's offset was moved back to that of an older backup. If the restore has lost " +
    "results of the records in between, going on does not send them again"
  );
}

function mismatch(place: TopicPartition, text: string, more = {}): CodedError {
  const message = `the states in ${partitionName(place)} do not match their input, because ${text}`;
  const details = { topic: place.topic, partition: place.partition, ...more };
  return new CodedError("INVALID_CONFIG", message, { details });
}
