import { laterRelease, present } from "@stratalog/base";
import { Failures } from "./failures.ts";
import { STORED_STARTS } from "./job.ts";
import { JobTable } from "./job-table.ts";
import { OutcomePage } from "./outcomes/outcome-page.ts";
import { OutcomeTable } from "./outcomes/outcome-table.ts";
import { QueueSet } from "./queue-set.ts";
import { QueueState } from "./queue-state.ts";
import { RunBlock } from "./run-block.ts";
import { ThrottleStates } from "./throttle/throttle-states.ts";
import { VarintReader, VarintWriter } from "./varints.ts";

type Chunks = ReadonlyMap<string, Uint8Array>;

const FIRST_VERSION = 1;
/** Adds `clockMs`, the `start` of locks, wide rows, suspicions and newer states. */
const EXTENDED_VERSION = 2;
/** Adds the outcome tables, with "<number>.outcomes.<id>" for each page. */
const OUTCOMES_VERSION = 3;
const ROOT = "root";
/** Present only in the extended format, once a queue has had a rate or a hold. */
const THROTTLES = "throttles";
/** The worker id of each lock, or 0. Present while a lock has one. */
const WORKER_IDS = "workers";

/**
 * Encodes a partition's queues as snapshot chunks. "root" has the counters and locks. Each queue
 * adds "<number>.failures", and "<number>.<id>" for each block. A chunk that has not changed is the
 * same array as last time.
 */
export function saveQueues(set: QueueSet): Chunks {
  const chunks = new Map<string, Uint8Array>();
  const earlierVersion = set.usesExtendedFormat ? EXTENDED_VERSION : FIRST_VERSION;
  const version = set.keepsOutcomes ? OUTCOMES_VERSION : earlierVersion;
  const root = new VarintWriter().number(version).number(set.lastNumber).number(set.lastToken);
  if (set.usesExtendedFormat) root.number(set.clockMs);
  root.number(set.queues.size);
  for (const [number, state] of set.queues) {
    const { jobs, locks, cancelled } = state;
    root.number(number).number(state.scannedTo).flag(state.isOrderedByKey).number(state.lostCount);
    root.number(locks.size);
    for (const [token, { worker, lockMs, takenMs, jobCount, start }] of locks) {
      root.number(token).text(worker).number(lockMs).number(takenMs).number(jobCount);
      if (set.usesExtendedFormat) root.number(STORED_STARTS.indexOf(start));
    }
    root.number(cancelled.size);
    for (const offset of cancelled) root.number(offset);
    if (set.usesExtendedFormat) {
      root.number(state.aborted.size);
      for (const offset of state.aborted) root.number(offset);
    }
    root.number(jobs.blocks.length);
    for (const { id, chunk, isWide } of jobs.blocks) {
      root.number(id);
      if (set.usesExtendedFormat) root.flag(isWide);
      chunks.set(`${number}.${id}`, chunk);
    }
    chunks.set(`${number}.failures`, state.failures.chunk);
    if (state.outcomes === undefined) continue;
    root.number(state.outcomes.knownFrom).number(state.outcomes.pages.length);
    for (const { id, chunk } of state.outcomes.pages) {
      root.number(id);
      chunks.set(`${number}.outcomes.${id}`, chunk);
    }
  }
  const allLocks = [...set.queues.values()].flatMap(({ locks }) => [...locks.values()]);
  if (allLocks.some(({ workerId }) => workerId !== undefined)) {
    const ids = new VarintWriter();
    for (const { workerId = 0 } of allLocks) ids.number(workerId);
    chunks.set(WORKER_IDS, ids.toBytes());
  }
  if (set.throttles.chunk !== undefined) chunks.set(THROTTLES, set.throttles.chunk);
  return chunks.set(ROOT, root.toBytes());
}

/** Reads what `saveQueues` made. Throws UNSUPPORTED_VERSION for the chunks of a later release. */
export function restoreQueues(chunks: Chunks): QueueSet {
  const chunkOf = (name: string) => present(chunks.get(name), `the chunk ${name} of the queues`);
  const root = new VarintReader(chunkOf(ROOT));
  const version = root.number();
  if (version < FIRST_VERSION || version > OUTCOMES_VERSION) {
    throw laterRelease("the state of a partition's queues");
  }
  const workerIds = chunks.has(WORKER_IDS) ? new VarintReader(chunkOf(WORKER_IDS)) : undefined;
  const set = new QueueSet();
  set.usesExtendedFormat = version >= EXTENDED_VERSION;
  set.keepsOutcomes = version >= OUTCOMES_VERSION;
  set.lastNumber = root.number();
  set.lastToken = root.number();
  if (set.usesExtendedFormat) set.clockMs = root.number();
  for (let left = root.number(); left > 0; left--) {
    const number = root.number();
    const state = new QueueState(root.number(), root.flag());
    state.lostCount = root.number();
    state.locks = new Map(
      root.list(() => {
        const [token, worker, lockMs] = [root.number(), root.text(), root.number()];
        const [takenMs, jobCount] = [root.number(), root.number()];
        const start = set.usesExtendedFormat ? STORED_STARTS[root.number()] : undefined;
        const workerId = workerIds?.number() || undefined;
        return [token, { worker, lockMs, takenMs, jobCount, start, workerId }];
      }),
    );
    state.cancelled = new Set(root.list(() => root.number()));
    if (set.usesExtendedFormat) state.aborted = new Set(root.list(() => root.number()));
    const blocks = root.list(() => {
      const [id, isWide] = [root.number(), set.usesExtendedFormat && root.flag()];
      return new RunBlock(id, chunkOf(`${number}.${id}`), isWide);
    });
    state.jobs = new JobTable(blocks);
    state.failures = Failures.restore(chunkOf(`${number}.failures`));
    if (set.keepsOutcomes) {
      const [knownFrom, ids] = [root.number(), root.list(() => root.number())];
      const pages = ids.map((id) => OutcomePage.restore(id, chunkOf(`${number}.outcomes.${id}`)));
      state.outcomes = new OutcomeTable(knownFrom, pages);
    }
    set.queues.set(number, state);
  }
  set.throttles = ThrottleStates.restore(chunks.get(THROTTLES));
  return set;
}
