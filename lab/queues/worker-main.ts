// A worker in a process of its own: acts out each job's script, and keeps a journal of its runs.
import { once } from "node:events";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { connect, type Job } from "@stratalog/client";
import type { Run } from "./history.ts";
import { Journal, machineMs } from "./journal.ts";
import type { Script, Step, WorkerPlan } from "./script.ts";

/** Longer than the SDK takes between two looks at its locks. */
const PROOF_MS = 250;

const plan = JSON.parse(process.argv[2] ?? "") as WorkerPlan;
const journal = new Journal(plan.journalPath);
const mayFinish = once(process, "message");
const released = new Set<number>();

/**
 * Notes times at which a lock was valid. After a pause of the process the signal aborts late, so a
 * time counts only if the signal has not aborted a while after it.
 */
function proveHeld(job: Job, note: (more: Partial<Run>) => void): () => void {
  let timer: NodeJS.Timeout;
  const next = (heldUntilMs: number): void => {
    timer = setTimeout(() => {
      if (job.signal.aborted) return;
      note({ heldUntilMs });
      next(machineMs());
    }, PROOF_MS);
  };
  next(machineMs());
  return () => clearTimeout(timer);
}

function settleByHand(job: Job, { outcome, delayMs = 0 }: Step): Promise<void> {
  if (outcome === "done") return job.done();
  return outcome === "fail" ? job.fail("as scripted") : job[outcome]({ delayMs });
}

async function handle(queue: string, job: Job): Promise<void> {
  const [beganMs, beganWallMs] = [machineMs(), Date.now()];
  const { id, steps, isByHand } = job.json() as Script;
  const { partition, attempt, token, signal } = job;
  const taken = { worker: plan.name, id, partition, offset: Number(job.offset), attempt, token };
  const note = journal.begin(queue, { ...taken, beganMs, beganWallMs });
  signal.addEventListener("abort", () => note({ lostBy: (signal.reason as Error).message }));

  let step = steps[Math.min(attempt, steps.length) - 1] ?? { outcome: "done" };
  // A release is no attempt, so its step would come again for ever.
  if (step.outcome === "release" && released.has(id)) step = { outcome: "done" };
  if (step.outcome === "release") released.add(id);
  if (step.takes !== undefined) {
    const stop = proveHeld(job, note);
    if (step.takes === "for ever") await new Promise(() => {});
    await (typeof step.takes === "number" ? delay(step.takes) : mayFinish);
    stop();
  }

  const { outcome, delayMs } = step;
  const endedMs = machineMs();
  note({ outcome, endedMs, delayMs });
  if (isByHand || outcome === "release") {
    settleByHand(job, step).then(
      () => {
        const confirmedMs = machineMs();
        const isAccepted = confirmedMs - endedMs < plan.certainMs && !signal.aborted;
        note({ confirmedMs, ...(isAccepted && { isAccepted, heldUntilMs: endedMs }) });
      },
      (error: Error) => note({ lostBy: error.message }),
    );
  } else if (outcome !== "done") {
    throw Object.assign(new Error("as scripted"), { retriable: outcome === "retry" });
  }
}

process.on("disconnect", () => process.exit());
const log = connect({ brokers: [...plan.brokers], requestTimeoutMs: 120_000 });
const { name, concurrency, timeoutMs } = plan;
const workers = await Promise.all(
  plan.queues.map((queue) => {
    const handler = (job: Job): Promise<void> => handle(queue, job);
    return log.queue({ name: queue }).work({ name, concurrency, timeoutMs, handler });
  }),
);
process.send?.("working");
await Promise.all(workers.map(({ finished }) => finished));
