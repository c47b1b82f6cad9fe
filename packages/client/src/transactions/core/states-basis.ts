import { CodedError, STATES_METADATA_PREFIX as PREFIX } from "@stratalog/base";
import type { Origin } from "../../core/origin.ts";

const REPARTITION =
  "copy the input with `strata replay OLD --order-by time --json | " +
  "strata produce NEW --json --repartition`";

/** What the states of a partition were computed from. The metadata of a committed offset has it. */
export interface StatesBasis {
  /** The origin of the topic of the states. */
  readonly states: Origin;
  /** The origin of the input topic. */
  readonly input: Origin;
  readonly partitionCount: number;
  readonly offset: number;
}

export function basisText({ states, input, partitionCount, offset }: StatesBasis): string {
  return `${PREFIX}${states} ${input} ${partitionCount} ${offset}`;
}

/** Whether a transform with states has committed the offset that has this metadata. */
export function hasBasis(metadata: string): boolean {
  return metadata.startsWith(PREFIX);
}

/** Why the states do not belong to a committed offset; undefined if they do. */
export function basisMismatch(metadata: string, present: StatesBasis): string | undefined {
  const [states = "", input, partitionCount, offset] = metadata.slice(PREFIX.length).split(" ");
  const clusterOf = (origin: Origin): string | undefined => origin.split("/")[0];
  if (clusterOf(states) !== clusterOf(present.states)) return "the cluster was restored or moved";
  if (states !== present.states) return REPLACED;
  if (input !== present.input) return "the input topic was restored or created again";
  if (Number(partitionCount) !== present.partitionCount) return GROWN;
  return Number(offset) === present.offset ? undefined : MOVED;
}

export const GROWN = "the number of partitions has changed, so keys have moved";
export const REPLACED =
  "the group has kept them in another topic, or in an earlier one of that name";
export const MOVED = "the group's offset was moved";

/** The error that stops a transform whose states would be wrong. */
export function staleStates(place: { topic: string; partition: number }, why: string): CodedError {
  const { topic, partition } = place;
  const message =
    `the states in ${topic}/${partition} do not match their input, because ${why}. To rebuild ` +
    `them, ${why === GROWN ? `${REPARTITION}, and ` : ""}start the transform with a new group and ` +
    "a new topic for its states; it then sends its results again";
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
