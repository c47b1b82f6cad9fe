import { machineClock } from "@stratalog/base";
import { formatCount, formatDuration } from "../output/figures.ts";
import { type TourContext, until } from "./tour-context.ts";

const PLAIN_COUNT = 1_000;
const DELAY_MS = 1_000;
const ATTEMPTS = 3;
const WORK_MS_MAX = 60_000;
const [URGENT, LATER, HOPELESS] = ["refund", "reminder", "no-address"] as const;

/** One call of the handler. */
export interface HandlerCall {
  readonly job: string;
  readonly wallMs: number;
}

/** Step 8: jobs one by one, with a priority, a delay, retries and a dead letter. */
export async function stepQueue(context: TourContext): Promise<void> {
  const { log, plan, report } = context;
  report.step(
    `a queue of ${formatCount(PLAIN_COUNT)} receipts, then an urgent refund, a reminder for later and a bad address`,
  );
  const name = plan.queue;
  await log.admin().createQueue({ name, partitions: 1, attempts: ATTEMPTS, backoffMs: 50 });
  await using queue = log.queue({ name });
  const receipts = Array.from({ length: PLAIN_COUNT }, (_, n) => `receipt-${n}`);
  await queue.addBatch(receipts.map((value) => ({ value })));
  const dueMs = machineClock.wallMs() + DELAY_MS;
  await queue.addBatch([
    { value: URGENT, priority: 9 },
    { value: LATER, at: dueMs },
    { value: HOPELESS },
  ]);
  const runs: HandlerCall[] = [];
  await queue.work({
    concurrency: 50,
    handler: (job) => {
      runs.push({ job: job.text() ?? "", wallMs: machineClock.wallMs() });
      if (job.text() === HOPELESS) throw new Error("there is no such mailbox");
    },
  });
  await until(context, { what: "the end of all jobs", timeoutMs: WORK_MS_MAX }, async () => {
    const { waiting, delayed, locked, retrying } = await queue.counts();
    return waiting + delayed + locked + retrying === 0 ? true : undefined;
  });
  const place = runs.findIndex(({ job }) => job === URGENT) + 1;
  const lateMs = (runs.find(({ job }) => job === LATER)?.wallMs ?? dueMs) - dueMs;
  report.print(
    `the refund ran as number ${place}; the reminder ${formatDuration(lateMs)} after its time`,
  );
  for (const { record, failedCount, error } of await queue.peek({ state: "dead" })) {
    report.print(`${record?.text()} is dead after ${failedCount} attempts: ${error?.message}`);
  }
  report.check(
    "the refund ran first, the reminder waited for its time, and each good job ran once",
    runDifferences(runs, { receipts, dueMs }),
  );
}

/** Where the runs differ from what the queue has promised. */
export function runDifferences(
  runs: readonly HandlerCall[],
  { receipts, dueMs }: { readonly receipts: readonly string[]; readonly dueMs: number },
): readonly string[] {
  const counts = new Map<string, number>();
  for (const { job } of runs) counts.set(job, (counts.get(job) ?? 0) + 1);
  const isEarly = runs.some(({ job, wallMs }) => job === LATER && wallMs < dueMs);
  return [
    ...(runs[0]?.job === URGENT ? [] : [`${runs[0]?.job} went first`]),
    ...(isEarly ? [`the ${LATER} ran early`] : []),
    ...[...receipts, URGENT, LATER, HOPELESS]
      .filter((job) => counts.get(job) !== (job === HOPELESS ? ATTEMPTS : 1))
      .map((job) => `${job} ran ${counts.get(job) ?? 0} times`),
  ];
}
