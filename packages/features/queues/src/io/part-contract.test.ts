import { ManualTime } from "@stratalog/base/testing";
import { PART_CONTRACT, type PartSubject } from "@stratalog/partition/testing";
import { expect, it } from "vitest";
import { JOB_STATES } from "../core/job.ts";
import { restoreQueues } from "../core/queue-snapshot.ts";
import { QueueHarness, testPart } from "../testing/queue-harness.ts";
import type { QueuePart } from "./queue-part.ts";

/** The log of a queue with jobs in every state. */
async function history(): Promise<PartSubject["history"]> {
  const queue = await QueueHarness.open();
  await queue.add([{}, { priority: 9 }, { at: queue.nowMs + 60_000 }, { at: "soon" }, {}, {}]);
  await queue.settle(await queue.take(1), { action: "done" });
  const failure = { code: "E", message: "failed" };
  await queue.settle(await queue.take(1), { action: "retry", failure });
  await queue.take(1);
  expect(Object.keys(await queue.counts()).toSorted()).toEqual(JOB_STATES.toSorted());
  return queue.partition.log.frames;
}

const subject: PartSubject<QueuePart> = {
  create: (context) => testPart(context, new ManualTime()),
  history: await history(),
  observe: ({ part }) => {
    const chunks = part.save();
    const state = chunks && restoreQueues(chunks).queues.get(1);
    const runs = [...(state?.jobs.runs(JOB_STATES) ?? [])];
    const failures = runs.map((run) => state?.failures.of(run, run.offset));
    return { scannedTo: state?.scannedTo, runs, failures, locks: [...(state?.locks ?? [])] };
  },
  // The queue is deleted, which takes one command.
  propose: ({ part }) => {
    const topic = { queues: [], nextNumber: 2, removesDone: false, holdMaxBytes: -1 };
    part.update({ topic, retention: { retentionMs: -1, retentionBytes: -1 } });
  },
};

it.each(Object.entries(PART_CONTRACT))("the part of queues %s", (_claim, check) => check(subject));
