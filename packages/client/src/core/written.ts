import { CodedError } from "@stratalog/base";
import { type Origin, originIn } from "./origin.ts";
import { fromPublicOffset } from "./public-offset.ts";
import { partitionName, type TopicPartition } from "./topic-partition.ts";

/**
 * A write to wait for: the result of `send`, `append`, `update`, `delete` or `updateStreams`, or a
 * list of them. Their JSON works too, parsed or as a string.
 */
export type Written =
  | {
      // The fields are optional only because they are in the type of an append's result.
      readonly topic?: string;
      readonly partition?: number;
      readonly offset?: bigint | number | string;
      readonly origin?: unknown;
    }
  | { readonly written: readonly Written[] }
  | readonly Written[]
  | string;

/** A reader has arrived when its next offset in the partition is at least `end`. */
export interface ReadGoal extends TopicPartition {
  readonly end: number;
  /** Undefined for a bare offset, which counts in whichever topic has the name. */
  readonly origin?: Origin | undefined;
}

const DEPTH_MAX = 8;

/** How far each partition must be read to include the writes. Throws INVALID_REQUEST. */
export function goalsOf(written: Written): readonly ReadGoal[] {
  const goals = new Map<string, ReadGoal>();
  for (const goal of writtenPlaces(written)) {
    const name = `${partitionName(goal)} ${goal.origin}`;
    if (goal.end > (goals.get(name)?.end ?? 0)) goals.set(name, goal);
  }
  return [...goals.values()];
}

/**
 * The place of each write. With "marks", a stream's result stands for its erasure marks, and one
 * without any is refused: a broker cannot tell what a record was once it has been deleted.
 */
export function writtenPlaces(written: Written, instead?: "marks"): readonly ReadGoal[] {
  const places: ReadGoal[] = [];
  const add = (value: unknown, depth: number): void => {
    if (depth > DEPTH_MAX) throw notAWrite();
    if (typeof value === "string") add(parsed(value), depth + 1);
    else if (typeof value !== "object" || value === null) throw notAWrite();
    else if (Array.isArray(value)) for (const each of value) add(each, depth + 1);
    else if (instead !== undefined && instead in value) {
      const countBefore = places.length;
      add(value[instead], depth + 1);
      if (places.length === countBefore) throw droppedAsDuplicate();
    } else if (instead !== undefined && "revision" in value) throw notAnErasure();
    // A transaction that wrote nothing names the newest record that it has read instead.
    else if ("written" in value && !("partition" in value && "offset" in value))
      add(value.written, depth + 1);
    else places.push({ ...goalOf(value), origin: originIn(value) });
  };
  add(written, 0);
  return places;
}

function goalOf(result: { topic?: unknown; partition?: unknown; offset?: unknown }): ReadGoal {
  const { topic, partition, offset } = result;
  if (typeof topic !== "string" || typeof partition !== "number") throw notAWrite();
  // A call that stored nothing, for an entity without records, has no offset to name.
  if (String(offset) === "-1") return { topic, partition, end: 0 };
  if (!Number.isInteger(partition) || partition < 0) throw notAWrite();
  return { topic, partition, end: fromPublicOffset(offset as bigint) + 1 };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    throw notAWrite();
  }
}

function notAWrite(): CodedError {
  return new CodedError(
    "INVALID_REQUEST",
    "the write to wait for needs a topic, a partition and an offset: pass the awaited result of " +
      "send, append, update, delete or updateStreams, or a list of them",
  );
}

function droppedAsDuplicate(): CodedError {
  const message =
    "this result has no erasure marks, because its call had the message id of an earlier call " +
    "that did not erase the same entities: erase them again, with a new id";
  return new CodedError("INVALID_REQUEST", message);
}

function notAnErasure(): CodedError {
  const message =
    "this result is no erasure mark: pass the result of a delete with erase: true. A delete " +
    "without it erases nothing";
  return new CodedError("INVALID_REQUEST", message);
}
