import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { Disorder, TimedBatch } from "./core/disorder-watch.ts";

const USE_BROKER_TIME = "set message.timestamp.type=LogAppendTime on the topic";
const LOAD_IN_ORDER = 'load history with "strata produce --json --keep-time-order"';

/** The warning about a disorder: where it is, what it does, and how to avoid the next one. */
export function disorderText(disorder: Disorder<TopicPartition>): string {
  const start = `timestamps are out of order: ${batchText(disorder.batch)}`;
  switch (disorder.kind) {
    case "ahead":
      return (
        `${start} is in the future, and comes before ${batchText(disorder.next)}. ` +
        "A rebuild holds the rest of its partition back until that time. Correct the clock that " +
        `is wrong, and ${USE_BROKER_TIME}, or message.timestamp.after.max.ms`
      );
    case "back":
      return (
        `${start} comes after ${batchText(disorder.previous)}, so a rebuild can differ from the ` +
        "live run. Check the writers' clocks and the timestamps that they set, redrive with " +
        `--new-timestamp, and ${LOAD_IN_ORDER}. For new records, you can ${USE_BROKER_TIME}`
      );
    case "span":
      return (
        `${start} is a stored batch whose timestamps begin at ${timeText(disorder.firstTimeMs)}, ` +
        `yet all of it comes after ${batchText(disorder.passing)}. Copy a topic from a replay ` +
        `in time order and await each send, or ${LOAD_IN_ORDER}`
      );
  }
}

function batchText({ feed, offset, timeMs }: TimedBatch<TopicPartition>): string {
  return `${partitionName(feed)} at offset ${offset} (${timeText(timeMs)})`;
}

function timeText(timeMs: number): string {
  if (timeMs === -1) return "no timestamp";
  // A timestamp can lie beyond the range of dates, for which `toJSON` returns null.
  const text: string | null = new Date(timeMs).toJSON();
  return text ?? `timestamp ${timeMs}`;
}
