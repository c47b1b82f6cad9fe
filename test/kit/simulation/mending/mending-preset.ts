import { CodedError } from "@stratalog/base";
import type { GroupLog } from "@stratalog/log-store/testing";
import { Dice, must, SimulationFailure } from "@stratalog/simulator";
import { SteadyWriter } from "../steady-writer.ts";
import { Coverage } from "../runner/coverage.ts";
import type { TransactionRunReport } from "../transactions/transactions-preset.ts";
import { AgingCluster } from "./aging-cluster.ts";
import { AGING_FAULTS, AgingFaults } from "./aging-faults.ts";
import { ROT_KINDS } from "../faults/disk-rot.ts";
import { WrittenRecords } from "./written-records.ts";

const COVERED = [
  ...ROT_KINDS,
  ...AGING_FAULTS,
  ...(["repaired range", "copy adopted"] as const),
  ...(["read", "read refused as damaged", "repair of a compacted replica"] as const),
] as const;
export const COMPACTED_AT_ONCE = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": "100",
  "delete.retention.ms": "0",
};
const STEP_MS = 150;

/**
 * Damages old frames on all replicas of a partition, among crashes, elections, moves and
 * compaction, all drawn from one seed. Throws `SimulationFailure` when a record is lost, skipped or
 * revived, or a replica is given up or stays damaged.
 */
export async function runMending(seed: number): Promise<TransactionRunReport> {
  const run = new MendingRun(seed);
  using cluster = run.cluster;
  try {
    await run.run();
  } catch (error) {
    throw new SimulationFailure(seed, cluster.lines, error);
  }
  const { kernel } = cluster;
  const covered = run.coverage.counts;
  return { eventCount: kernel.eventCount, simulatedMs: kernel.monotonicMs(), covered };
}

class MendingRun {
  readonly cluster: AgingCluster;
  readonly coverage = new Coverage(COVERED);
  readonly #dice: Dice;
  readonly #isCompacted: boolean;
  readonly #hasSpare: boolean;
  readonly #faults: AgingFaults;
  readonly #records: WrittenRecords;
  /** What each open log was like when it was last checked. */
  readonly #seen = new WeakMap<GroupLog, { rewriteCount: number; cleanOffset: number }>();

  constructor(seed: number) {
    const segmentBytes = seed % 3 === 0 ? 9_216 : 3_072;
    this.cluster = new AgingCluster({ seed, founders: 3, joiners: 1, segmentBytes });
    const dice = new Dice(this.cluster.random);
    this.#dice = dice;
    this.#isCompacted = dice.oneIn(2);
    this.#hasSpare = dice.oneIn(3);
    this.#faults = new AgingFaults(this.cluster, dice, this.coverage, this.#hasSpare);
    this.#records = new WrittenRecords(dice, this.#isCompacted);
    for (const machine of this.cluster.machines) {
      // Each replica compacts at its own pace, so their frames differ.
      const backoff = `log.cleaner.backoff.ms=${dice.pick([200, 900, 4_000])}`;
      machine.settings = [...machine.settings, backoff];
    }
  }

  async run(): Promise<void> {
    const { cluster, coverage } = this;
    const dice = this.#dice;
    cluster.kernel.onEvent = () => this.#watch();
    await cluster.start(1, 2, 3);
    await cluster.createTopic(this.#isCompacted ? COMPACTED_AT_ONCE : {});
    if (this.#hasSpare) await cluster.start(4);
    const padding = (): number => dice.pick([0, 150, 400, 900]);
    const writer = new SteadyWriter(cluster, 0, padding, this.#records.updateOf);
    await cluster.until(() => writer.count >= 20);
    for (let left = dice.pick([1, 1, 1, 2]); left > 0; left--) {
      this.#faults.damage(await cluster.age(), ROT_KINDS);
      await this.#storm();
      await this.#faults.heal();
    }
    await writer.stop();
    if (dice.oneIn(4)) await cluster.crashAndRestart();
    await this.#judge(writer.count);
    const repairCount = cluster.countLines("replaced by an intact copy");
    coverage.add("repaired range", repairCount);
    if (this.#isCompacted) coverage.add("repair of a compacted replica", repairCount);
    coverage.add("copy adopted", cluster.countLines("copied a replica's"));
  }

  /** The rules that hold at every moment. */
  #watch(): void {
    const { cluster } = this;
    this.#faults.watch();
    for (const { id, log, hosted } of cluster.replicas.values()) {
      const seen = this.#seen.get(log);
      if (!this.#isCompacted || seen?.rewriteCount === log.rewriteCount) continue;
      if (!cluster.machine(id).isReady) continue;
      // The others remove tombstones because a replica has once been clean beyond them.
      const now = hosted.service?.describe().compaction?.cleanOffset ?? 0;
      const cleanOffset = Math.max(seen?.cleanOffset ?? 0, now);
      this.#seen.set(log, { rewriteCount: log.rewriteCount, cleanOffset });
      this.#records.checkClean(this.#storedOffsets(id), cleanOffset, `broker ${id}`);
    }
  }

  #storedOffsets(id: number): readonly number[] {
    const frames = this.cluster.frames(id).filter(({ frame }) => frame.kind === "data");
    const batches = frames.map(({ frame }) => frame.payload);
    return this.#records.offsetsOf(batches, `broker ${id}`);
  }

  async #storm(): Promise<void> {
    const { cluster } = this;
    const [dice, faults] = [this.#dice, this.#faults];
    const anyReplica = (): number => dice.pick(cluster.brokersOf("orders/0"));
    const steps = {
      scrub: () => faults.spawn(cluster.scrub(anyReplica())),
      read: () => faults.spawn(this.#read()),
      crash: () => faults.crash(anyReplica(), "crash"),
      "crash in a repair": () => faults.crashInRepair(anyReplica()),
      move: () => faults.spawn(faults.move()),
      isolate: () => faults.isolateLeader(),
    };
    const { scrub, read, move } = steps;
    const choices = [...Object.values(steps), scrub, read, move];
    for (let left = 3 + dice.below(6); left > 0; left--) {
      if (cluster.serving.length > 0) dice.pick(choices)();
      await cluster.pass(1 + dice.below(2 * STEP_MS));
    }
  }

  /** Reads the leader's log until its end or the first error. */
  async #read(): Promise<void> {
    const leader = this.cluster.leaderNow(0);
    const maxBytes = this.#dice.pick([1, 1_500, 50_000]);
    try {
      for (let offset = 0; leader !== undefined && offset < leader.highWatermark; ) {
        const read = await leader.fetch({ offset, maxBytes, minBytes: 1, maxWaitMs: 0 });
        must(read.nextOffset > offset, `a reader gets nothing at offset ${offset}`);
        const offsets = this.#records.offsetsOf(read.batches, "a reader");
        this.#records.checkComplete(offsets, offset, read.nextOffset, "a reader");
        offset = read.nextOffset;
        this.coverage.add("read");
      }
    } catch (error) {
      if (!CodedError.is(error) || error.code === "INTERNAL") throw error;
      if (error.code === "STORAGE_DAMAGED") this.coverage.add("read refused as damaged");
    }
  }

  async #judge(recordCount: number): Promise<void> {
    const { cluster } = this;
    const isComplete = (id: number): boolean =>
      cluster.replicas.get(id)?.log.segments().at(-1)?.nextOffset === recordCount;
    const ids = () => cluster.brokersOf("orders/0");
    await cluster.reach(() => ids().flatMap((id) => (isComplete(id) ? [] : `broker ${id} lags`)));
    for (const id of ids()) {
      must(cluster.isIntact(id), `broker ${id} is damaged again`);
      const offsets = this.#storedOffsets(id);
      this.#records.checkComplete(offsets, 0, recordCount, `broker ${id}`);
      this.#records.checkLastValues(offsets, `broker ${id}`);
    }
    await cluster.until(() => cluster.leaderNow(0)?.highWatermark === recordCount);
    const served = (await cluster.read(0)).map(Number);
    const deletions = Array.from({ length: recordCount }, (_, offset) => offset).filter(
      (offset) => this.#records.updateOf(offset).isDeletion,
    );
    this.#records.checkComplete([...served, ...deletions], 0, recordCount, "the last reader");
    must(cluster.losses.length === 0, cluster.losses.join());
    this.#faults.watch();
  }
}
