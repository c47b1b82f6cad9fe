import { SimKernel } from "../kernel/sim-kernel.ts";
import { MemberChanges } from "../members/member-changes.ts";
import { StoragePressure } from "../partition/storage-pressure.ts";
import { Dice } from "../kernel/dice.ts";
import { SimulationFailure } from "../raft/simulation-failure.ts";
import { must } from "../raft/violation.ts";
import { ArchiveOperator } from "./archive-operator.ts";
import { ArchiveRun } from "./archive-run.ts";
import { drawArchiveShape } from "./archive-shape.ts";
import { HistoryReader } from "./history-reader.ts";
import { STORE_LAG_MS } from "./sim-store.ts";
import { SimWriter } from "./sim-writer.ts";

export interface ArchiveSimulationReport {
  readonly seed: number;
  readonly eventCount: number;
  readonly simulatedMs: number;
  /** How often each thing happened, with a zero for what did not. */
  readonly covered: ReadonlyMap<string, number>;
  readonly faults: readonly string[];
  /** Equal for equal histories. */
  readonly digest: string;
}

/** Work that has failed often pauses for up to a minute. */
const SETTLE_MS = 100_000;
const REPLAY_MS = 300_000;
const CHECK_MS = 500;
/** Several times as many as the longest run has. */
const EVENTS_MAX = 300_000;

/**
 * Writers, readers and an operator at one archived partition, under faults of the brokers and of
 * the store from one seed. Then the faults end, and the store must hold all records and nothing
 * else. Throws {@link SimulationFailure}.
 */
export async function runArchiveSimulation(seed: number): Promise<ArchiveSimulationReport> {
  const kernel = new SimKernel(seed, "closed");
  try {
    return await simulate(kernel);
  } catch (error) {
    throw new SimulationFailure(seed, kernel.trace.tail(), error);
  }
}

async function simulate(kernel: SimKernel): Promise<ArchiveSimulationReport> {
  const shape = drawArchiveShape(new Dice(kernel.random.fork("shape")));
  kernel.note(JSON.stringify(shape));
  const run = new ArchiveRun(kernel, shape);
  const { cluster, faults, store, coverage } = run;
  const changes = shape.changesMembers ? [new MemberChanges(cluster, faults)] : [];
  const pressure = shape.hasFullDisks ? [new StoragePressure(cluster, true)] : [];
  const trouble = [faults, store, ...changes, ...pressure];
  kernel.onEvent = () => {
    must(kernel.eventCount < EVENTS_MAX, "no work repeats without a pause");
    run.check();
  };
  run.start();
  for (const part of trouble) part.start();
  const writer = new SimWriter(run);
  const readers = [new HistoryReader(run, "session"), new HistoryReader(run, "fetch")];
  const clients = Promise.all([
    writer.writePlain(),
    writer.writeTransactions(),
    new ArchiveOperator(run).run(),
    ...readers.map((reader) => reader.browse()),
  ]);
  const haveClientsEnded = watched(run, clients);
  await kernel.run(shape.faultsMs);
  run.calmDown();
  for (const part of trouble) part.stop();
  await kernel.run(STORE_LAG_MS);
  await changes[0]?.checkEnd();
  must(await kernel.run(SETTLE_MS, haveClientsEnded), "progress: a transaction ends");
  await settle(run);
  const replays = Promise.all(readers.map((reader) => reader.replay()));
  must(await kernel.run(REPLAY_MS, watched(run, replays)), "progress: a replay ends");
  cluster.checkLogs();
  run.history.checkAcknowledged();
  for (const [event, count] of cluster.eventCounts) coverage.add(event, count);
  for (const [fault, count] of store.flaky.struck) coverage.add(`store ${fault}`, count);
  return {
    seed: kernel.seed,
    eventCount: kernel.eventCount,
    simulatedMs: kernel.monotonicMs(),
    covered: coverage.counts,
    faults: faults.kinds,
    digest: kernel.trace.digest,
  };
}

/** Tells whether a task has ended. Its failure ends the run. */
function watched(run: ArchiveRun, task: Promise<unknown>): () => boolean {
  let hasEnded = false;
  run.watch(task.then(() => void (hasEnded = true)));
  return () => hasEnded;
}

async function settle(run: ArchiveRun): Promise<void> {
  for (let waitedMs = 0; waitedMs < SETTLE_MS && undone(run) !== undefined; waitedMs += CHECK_MS) {
    await run.kernel.run(CHECK_MS);
  }
  const status = JSON.stringify(run.cluster.leader?.process?.replica?.describe().archive);
  must(undone(run) === undefined, `progress without faults: ${undone(run)}; status ${status}`);
}

/** What a cluster without faults has yet to do. */
function undone(run: ArchiveRun): string | undefined {
  const { cluster, history, topic, shape, bucketRules, restoreRules } = run;
  const { archive: state, startOffset, endOffset } = history;
  const { isOn, generation, keepsLocalCopy } = topic.newest.settings;
  if (!cluster.isCaughtUp) return "the replicas differ";
  if ((state?.isOn ?? false) !== isOn) return `the archive is not turned ${isOn ? "on" : "off"}`;
  if (state?.isOn === true) {
    const isCurrent =
      state.turn === generation && state.homes.at(-1)?.clusterId === topic.clusterId;
    if (!isCurrent || state.isWhole !== keepsLocalCopy) return "the archive has old settings";
    if (state.endOffset < endOffset) return `offset ${state.endOffset} is not archived`;
    const restored = restoreRules.last;
    if (restored?.startOffset !== startOffset || restored.endOffset !== endOffset) {
      return `a restore brings ${JSON.stringify(restored)}, not [${startOffset}, ${endOffset})`;
    }
    const { sizeBytes, trouble } = cluster.leader?.process?.replica?.describe().archive ?? {};
    if (sizeBytes === undefined || trouble !== undefined) return "the status is not sound";
    const expires = !keepsLocalCopy && shape.retention.retentionMs >= 0;
    if (expires && startOffset < endOffset) return `offset ${startOffset} does not expire`;
  }
  const leftover = bucketRules.leftover();
  return leftover && `${leftover} stays in the store`;
}
