import { CodedError, present } from "@stratalog/base";
import type { GroupLog } from "@stratalog/log-store/testing";
import { type Dice, must } from "@stratalog/simulator";
import { ROT_KINDS } from "../faults/disk-rot.ts";
import { weighted } from "../faults/fault-list.ts";
import type { Faults } from "../faults/faults.ts";
import { AGING_LIMITS } from "../inspected-cluster.ts";
import type { Plan, Simulation, WorkloadRun } from "../runner/simulation.ts";
import { COMPACTED, COMPRESSED, type World } from "../runner/world.ts";
import { SteadyWriter } from "../steady-writer.ts";
import { WrittenRecords } from "./written-records.ts";

export const DAMAGE_COVERED = [
  "damaged frame",
  "entry with one good copy",
  "crash in a repair",
  "repaired range",
  "fault power cut",
  "fault isolated leader",
  "fault move",
  "copy adopted",
  "read",
];
export const DAMAGE_FAULTS = {
  damage: 1,
  scrub: 2,
  "crash in a repair": 2,
  "power cut": 1,
  "isolated leader": 1,
  move: 2,
};

/** Old frames go bad on all replicas. Each is repaired, and no record is lost, skipped or revived. */
export function mendingPreset(dice: Dice): Plan {
  const isCompacted = dice.oneIn(2);
  const uncompacted = dice.fork("compression").oneIn(2) ? COMPRESSED : {};
  return {
    hasSpare: dice.oneIn(3),
    topics: [{ name: "orders", partitionCount: 1, config: isCompacted ? COMPACTED : uncompacted }],
    workloads: [{ open: (simulation) => new OldRecords(simulation, isCompacted) }],
    faults: weighted(DAMAGE_FAULTS),
    stormMs: dice.pick([1_000, 2_000, 3_000]),
    covered: [
      ...ROT_KINDS,
      ...DAMAGE_COVERED,
      "read refused as damaged",
      "repair of a compacted replica",
    ],
  };
}

class OldRecords implements WorkloadRun {
  readonly #world: World;
  readonly #faults: Faults;
  readonly #isCompacted: boolean;
  readonly #records: WrittenRecords;
  /** What each open log was like when it was last checked. */
  readonly #seen = new WeakMap<GroupLog, { rewriteCount: number; cleanOffset: number }>();
  #writer: SteadyWriter | undefined;

  constructor({ world, faults }: Simulation, isCompacted: boolean) {
    const { cluster, dice } = world;
    this.#world = world;
    this.#faults = faults;
    this.#isCompacted = isCompacted;
    this.#records = new WrittenRecords(dice, isCompacted);
    cluster.segmentBytes = dice.pick([3_072, 3_072, 9_216]);
    for (const machine of cluster.machines) {
      machine.storageLimits = AGING_LIMITS;
      // Each replica compacts at its own pace, so their frames differ.
      const backoff = `log.cleaner.backoff.ms=${dice.pick([200, 900, 4_000])}`;
      machine.settings = [...machine.settings, backoff];
    }
  }

  async prepare(): Promise<void> {
    const { cluster, dice } = this.#world;
    const padding = (): number => dice.pick([0, 150, 400, 900]);
    const writer = new SteadyWriter(cluster, 0, padding, this.#records.updateOf);
    this.#writer = writer;
    await cluster.until(() => writer.count >= 20);
    await cluster.settled(this.#faults.loss.age());
    this.#faults.strike("damage");
  }

  tick(): void {
    if (this.#world.dice.oneIn(10)) this.#world.spawn(this.#read());
  }

  async check(): Promise<void> {
    const { cluster, coverage, dice } = this.#world;
    const writer = present(this.#writer, "a writer");
    await writer.stop();
    if (dice.oneIn(4)) await cluster.crashAndRestart();
    await this.#judge(writer.count);
    if (this.#isCompacted)
      coverage.add("repair of a compacted replica", coverage.counts.get("repaired range"));
  }

  watch(): void {
    const { cluster } = this.#world;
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
    const frames = this.#world.cluster.frames(id).filter(({ frame }) => frame.kind === "data");
    const batches = frames.map(({ frame }) => frame.payload);
    return this.#records.offsetsOf(batches, `broker ${id}`);
  }

  /** Reads the leader's log until its end or the first error. */
  async #read(): Promise<void> {
    const leader = this.#world.cluster.leaderNow(0);
    const maxBytes = this.#world.dice.pick([1, 1_500, 50_000]);
    try {
      for (let offset = 0; leader !== undefined && offset < leader.highWatermark;) {
        const read = await leader.fetch({ offset, maxBytes, minBytes: 1, maxWaitMs: 0 });
        must(read.nextOffset > offset, `a reader gets nothing at offset ${offset}`);
        const offsets = this.#records.offsetsOf(read.batches, "a reader");
        this.#records.checkComplete(offsets, offset, read.nextOffset, "a reader");
        offset = read.nextOffset;
        this.#world.coverage.add("read");
      }
    } catch (error) {
      if (!CodedError.is(error) || error.code === "INTERNAL") throw error;
      if (error.code === "STORAGE_DAMAGED") this.#world.coverage.add("read refused as damaged");
    }
  }

  async #judge(recordCount: number): Promise<void> {
    const { cluster } = this.#world;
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
  }
}
