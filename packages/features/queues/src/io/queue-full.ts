import { CodedError, formatBytes } from "@stratalog/base";
import { type PartContext, type RetentionPolicy, retentionTimeMs } from "@stratalog/partition";
import { heldBytes, type RecordHold } from "../core/hold.ts";
import { shownState } from "../core/job-run.ts";
import type { TopicQueues } from "../core/queue-definition.ts";
import type { QueueSet } from "../core/queue-set.ts";

/** Returns QUEUE_FULL if a queue keeps too many bytes from deletion, and otherwise undefined. */
export function queueFull(
  { state, clock }: PartContext,
  hold: RecordHold,
  fields: {
    readonly topic: TopicQueues;
    readonly retention: RetentionPolicy;
    readonly set: QueueSet | undefined;
  },
): CodedError | undefined {
  const { topic, retention, set } = fields;
  const { log, highWatermark } = state;
  const offset = Math.max(hold.offset, log.logStartOffset);
  const queue = topic.queues.find(({ number }) => number === hold.queue)?.name;
  if (topic.holdMaxBytes < 0 || offset >= highWatermark || queue === undefined) return undefined;
  const policy = topic.removesDone ? "removes-done" : retention;
  const segments = log.segments();
  const now = { wallMs: retentionTimeMs(clock, segments, retention), highWatermark };
  const bytes = heldBytes(segments, offset, policy, now);
  if (bytes === 0 || bytes < topic.holdMaxBytes) return undefined;
  const stored = set?.queues.get(hold.queue)?.jobs.runOf(offset)?.state ?? "waiting";
  const jobState = shownState(stored);
  const cause =
    offset >= state.stableOffset
      ? `behind an open transaction at offset ${state.stableOffset}; let it end, abort it`
      : `for its ${jobState} job at offset ${offset}; finish that job, cancel it`;
  return new CodedError(
    "QUEUE_FULL",
    `queue ${queue} keeps ${formatBytes(bytes)} of ${state.name} from deletion ${cause}, ` +
      "or raise hold.max.bytes",
    { details: { queue, topic: state.topic, partition: state.partition, offset, jobState } },
  );
}
