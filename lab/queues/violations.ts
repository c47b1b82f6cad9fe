import type { AddedJob, History, Run } from "./history.ts";

/** A promise of queues that a history breaks. */
export interface Violation {
  readonly kind:
    | "unknown job"
    | "unfinished"
    | "lost"
    | "wrongly dead"
    | "two holders"
    | "ran after its end"
    | "wrong attempt"
    | "early"
    | "out of order";
  readonly evidence: readonly object[];
}

type Left = History["left"][number];

/** Brokers count a delay in whole milliseconds of another clock. */
const ROUNDING_MS = 2;

/**
 * No rule bounds how long anything takes, so a slow machine breaks none. Runs are ordered by their
 * tokens, because a worker that has lost its lock may begin late.
 */
export function violationsOf(history: History): Violation[] {
  const runs = history.runs.toSorted((a, b) => a.token - b.token);
  const jobAt = new Map(history.jobs.map((job) => [addressOf(job), job]));
  const leftAt = new Map(history.left.map((left) => [addressOf(left), left]));
  const runsAt = grouped(runs, addressOf);
  const strangers = [
    ...runs.filter((run) => jobAt.get(addressOf(run))?.id !== run.id),
    ...history.left.filter((left) => !jobAt.has(addressOf(left))),
  ];
  const found = strangers.map((one): Violation => ({ kind: "unknown job", evidence: [one] }));
  for (const [address, job] of jobAt) {
    const own = runsAt.get(address) ?? [];
    found.push(...ofEnd(job, own, leftAt.get(address), history.attempts));
    found.push(...ofRuns(job, own, history.attempts));
  }
  if (!history.isOrderedByKey) return found;
  const keyed = runs.flatMap((run) => {
    const job = jobAt.get(addressOf(run));
    return job === undefined ? [] : [{ job, run }];
  });
  for (const line of grouped(keyed, ({ job }) => job.key).values()) found.push(...ofKey(line));
  return found;
}

function* ofEnd(
  job: AddedJob,
  runs: readonly Run[],
  left: Left | undefined,
  attempts: number,
): Generator<Violation> {
  const evidence = [job, ...runs, ...(left === undefined ? [] : [left])];
  if (left === undefined) {
    if (runs.at(-1)?.outcome !== "done") yield { kind: "lost", evidence };
  } else if (left.state !== "dead") {
    yield { kind: "unfinished", evidence };
  } else {
    const hasCause = runs.at(-1)?.outcome === "fail" || left.failedCount >= attempts;
    const wasDone = runs.some((run) => run.outcome === "done" && run.confirmedMs !== undefined);
    if (!hasCause || wasDone) yield { kind: "wrongly dead", evidence };
  }
}

function* ofRuns(job: AddedJob, runs: readonly Run[], attempts: number): Generator<Violation> {
  for (const [at, run] of runs.entries()) {
    if (run.beganWallMs < (job.dueMs ?? 0)) yield { kind: "early", evidence: [job, run] };
    if (run.attempt > attempts) yield { kind: "wrong attempt", evidence: [run] };
    for (const before of runs.slice(0, at)) {
      const kind = faultOfPair(before, run);
      if (kind !== undefined) yield { kind, evidence: [before, run] };
    }
  }
}

function faultOfPair(before: Run, run: Run): Violation["kind"] | undefined {
  if (overlap(before, run)) return "two holders";
  if (run.attempt < before.attempt) return "wrong attempt";
  const isAfterDone = before.outcome === "done" && run.beganMs > (before.confirmedMs ?? Infinity);
  if (isAfterDone) return "ran after its end";
  if (before.isAccepted !== true) return undefined;
  if (before.outcome === "done" || before.outcome === "fail") return "ran after its end";
  if (before.outcome === "retry" && run.attempt === before.attempt) return "wrong attempt";
  const dueMs = (before.endedMs ?? 0) + (before.delayMs ?? 0);
  return run.beganMs < dueMs - ROUNDING_MS ? "early" : undefined;
}

/** `line` has the runs of one key, by token. */
function* ofKey(line: readonly { job: AddedJob; run: Run }[]): Generator<Violation> {
  const lastRunOf = new Map(line.map(({ job, run }) => [job, run]));
  let [furthest, longest] = [line[0]?.run, line[0]?.run];
  for (const [at, { job, run }] of line.entries()) {
    const before = line[at - 1];
    if (before === undefined || furthest === undefined || longest === undefined) continue;
    const isOther = before.job !== job;
    // A delayed job takes its place when it is due, so later ones may have passed it.
    if (job.dueMs === undefined && furthest.offset > run.offset) {
      yield { kind: "out of order", evidence: [furthest, run] };
    }
    const keepsKey = before.run.outcome === "retry" && before.run.isAccepted === true;
    if (isOther && keepsKey && lastRunOf.get(before.job) !== before.run) {
      yield { kind: "out of order", evidence: [before.run, run] };
    }
    const rival = [before.run, longest].find((one) => one.id !== run.id && overlap(one, run));
    if (rival !== undefined) yield { kind: "out of order", evidence: [rival, run] };
    if (run.offset > furthest.offset) furthest = run;
    if ((run.heldUntilMs ?? 0) > (longest.heldUntilMs ?? 0)) longest = run;
  }
}

function overlap(before: Run, run: Run): boolean {
  return before.token === run.token || run.beganMs < (before.heldUntilMs ?? 0);
}

function addressOf({ partition, offset }: { partition: number; offset: number }): string {
  return `${partition}/${offset}`;
}

function grouped<Item>(items: readonly Item[], nameOf: (item: Item) => string) {
  const groups = new Map<string, Item[]>();
  for (const item of items) {
    const name = nameOf(item);
    if (groups.get(name)?.push(item) === undefined) groups.set(name, [item]);
  }
  return groups;
}
