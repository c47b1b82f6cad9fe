import type { EndedRange, JobOutcome } from "../job.ts";
import { endOf } from "../job-run.ts";
import type { QueueState } from "../queue-state.ts";

/** The jobs in [from, end) that are dead or have left the queue, by offset. */
export function* endedJobs(state: QueueState, from: number, end: number): Generator<EndedRange> {
  const { jobs, outcomes, failures, cancelled } = state;
  const scannedEnd = Math.min(end, state.scannedTo);
  let offset = from;
  while (offset < scannedEnd) {
    const run = jobs.runAfter(offset);
    if (run === undefined || run.offset > offset) {
      const gapEnd = Math.min(scannedEnd, run?.offset ?? Infinity);
      if (outcomes === undefined) yield { offset, count: gapEnd - offset, outcome: "unknown" };
      else yield* outcomes.within(offset, gapEnd);
      offset = gapEnd;
    } else if (run.state === "dead") {
      yield { offset, count: 1, outcome: "dead", failure: failures.of(run, offset) };
      offset++;
    } else {
      offset = endOf(run);
    }
  }
  for (; cancelled.size > 0 && offset < end; offset++) {
    if (cancelled.has(offset)) yield { offset, count: 1, outcome: "cancelled" };
  }
}

/** Undefined while the job is unfinished. */
export function outcomeAt(state: QueueState, offset: number): JobOutcome | undefined {
  const [ended] = endedJobs(state, offset, offset + 1);
  return ended?.outcome;
}
