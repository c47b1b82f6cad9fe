import { encodeUtf8, present } from "@stratalog/base";
import { type Dice, must } from "@stratalog/simulator";
import { BatchWriter } from "../batch-writer.ts";
import { CALL } from "../changing-cluster.ts";
import { ERASABLE_ROT } from "../faults/disk-rot.ts";
import { weighted } from "../faults/fault-list.ts";
import type { Faults } from "../faults/faults.ts";
import { AGING_LIMITS } from "../inspected-cluster.ts";
import { DAMAGE_COVERED, DAMAGE_FAULTS } from "../mending/mending-preset.ts";
import { expectedCode } from "../runner/client-process.ts";
import type { Plan, Simulation, WorkloadRun } from "../runner/simulation.ts";
import { ARCHIVE_SETTING, ARCHIVED, COMPACTED, COMPRESSED, type World } from "../runner/world.ts";
import { SecretSearch } from "./secret-search.ts";
import { WrittenEvents } from "./written-events.ts";

const COVERED = [
  "crash in a rewrite",
  "crash in a purge of the WAL",
  "crash in a confirmation",
  "fault kill",
  "fault lagging replica",
  "fault slow disk",
  "deleted records",
  "read of a key",
  "mark",
  "erased record",
  "confirmation",
  "confirmation during faults",
];
const WAITS = {
  broker: "wait for a broker",
  replica: "wait for a replica",
  files: "wait for files",
  archive: "wait for the archive",
} as const;
const ASK_PAUSE_MS = 120;
/** A confirmation waits for a minute after an upload that a change of leader has interrupted. */
const CONFIRMATION = { pauseMs: 500, triesMax: 200 };
/** Two keys of this size fill the compaction filter's memory. */
const LONG_KEY_BYTES = 300;

/** No record outlives the confirmation of its erasure, no other is lost, and each erasure ends. */
export function erasurePreset(dice: Dice): Plan {
  const shape = shapeOf(dice);
  const config = {
    "index.keys": "true",
    ...(shape.isCompacted && COMPACTED),
    ...(!shape.isCompacted && dice.fork("compression").oneIn(2) && COMPRESSED),
    ...(shape.isArchived && ARCHIVED),
    ...(!shape.beginsLate && shape.erasure),
  };
  return {
    hasSpare: dice.oneIn(2),
    settings: [
      "log.cleaner.dedupe.buffer.size=1024",
      `repair.keep.files.ms=${dice.pick([0, 4_000])}`,
      ...(shape.isArchived ? [ARCHIVE_SETTING] : []),
    ],
    topics: [{ name: "orders", partitionCount: 1, config, deletable: "records" }],
    workloads: [{ open: (simulation) => new Erasures(simulation, shape) }],
    faults: weighted({
      ...DAMAGE_FAULTS,
      kill: 1,
      "crash in an erasure": 4,
      "lagging replica": 1,
      "slow disk": 3,
      "deleted records": shape.trims && 3,
      move: 3,
    }),
    damage: ERASABLE_ROT,
    stormMs: dice.pick([2_000, 3_000, 5_000]),
    covered: [...ERASABLE_ROT, ...DAMAGE_COVERED, ...COVERED, ...Object.values(WAITS)],
  };
}

function shapeOf(dice: Dice) {
  return {
    isCompacted: dice.oneIn(3),
    erasure: { "erasure.ms": String(dice.pick([1_000, 1_000, 2_500])) },
    isArchived: dice.oneIn(3),
    trims: dice.oneIn(3),
    /** Whether erasure is turned on for a topic that has records already. */
    beginsLate: dice.oneIn(4),
    /** A large cache still has the records that a pass removes. */
    tailCacheBytes: dice.pick([2_048, 1_000_000]),
    keyBytes: dice.oneIn(4) ? LONG_KEY_BYTES : 0,
    markOdds: dice.pick([4, 8, 25]),
  };
}

/** An upload may arrive after the pass that erases its records, and after its broker's crash. */
function delayUploads(world: World): void {
  const put = world.bucket.put.bind(world.bucket);
  world.bucket.put = async (name, parts) => {
    await world.sleep(world.dice.pick([1, 1, 30, 700]));
    await put(name, parts);
  };
}

class Erasures implements WorkloadRun {
  readonly #world: World;
  readonly #faults: Faults;
  readonly #shape: ReturnType<typeof shapeOf>;
  readonly #events: WrittenEvents;
  readonly #search: SecretSearch;
  #writer: BatchWriter | undefined;

  constructor({ world, faults }: Simulation, shape: ReturnType<typeof shapeOf>) {
    const { cluster, dice, kernel } = world;
    [this.#world, this.#faults, this.#shape] = [world, faults, shape];
    const deletedBelow = (): number => world.deletedBelow({ topic: "orders", partition: 0 });
    this.#events = new WrittenEvents(dice, {
      ...shape,
      deletedBelow,
      nowMs: () => kernel.wallMs(),
    });
    this.#search = new SecretSearch(cluster, world.bucket, this.#events.isErased);
    delayUploads(world);
    cluster.segmentBytes = dice.pick([3_072, 3_072, 9_216]);
    for (const machine of cluster.machines) {
      machine.storageLimits = { ...AGING_LIMITS, tailCacheBytes: shape.tailCacheBytes };
      // Each replica erases at its own pace, so a repair or a copy can bring records back.
      const backoff = `log.cleaner.backoff.ms=${dice.pick([100, 100, 400, 1_500])}`;
      machine.settings = [...machine.settings, backoff];
    }
  }

  get #count(): number {
    return this.#writer?.count ?? 0;
  }

  watch(): void {
    this.#search.watch();
  }

  async prepare(): Promise<void> {
    const { cluster, dice } = this.#world;
    const { beginsLate, erasure } = this.#shape;
    this.#events.mayErase = !beginsLate;
    this.#writer = new BatchWriter(cluster, 0, this.#events.batchAt);
    await cluster.until(() => this.#count >= 25);
    if (beginsLate) {
      const change = { name: "orders", set: erasure, reset: [], isDryRun: false };
      await cluster.settled(cluster.services.topics.alterConfig(change, CALL));
      this.#events.mayErase = true;
    }
    this.#keepAsking();
    if (dice.oneIn(2)) return;
    await cluster.settled(this.#faults.loss.age());
    this.#faults.strike("damage");
  }

  tick(): void {
    const { dice } = this.#world;
    if (dice.oneIn(30)) this.#attempt(this.#readAll());
    if (dice.oneIn(15)) this.#attempt(this.#readKey(dice.pick(this.#events.records).key));
  }

  async check(): Promise<void> {
    await this.#writer?.stop();
    // No later mark then starts a pass for those that are deleted.
    if (this.#shape.trims) this.#faults.strike("deleted records");
    if (this.#world.dice.oneIn(4)) await this.#world.cluster.crashAndRestart();
    await this.#judge();
  }

  /** Lets a call run in the background, where a broker may refuse it. */
  #attempt(call: Promise<unknown>): void {
    this.#world.spawn(call.catch(expectedCode));
  }

  #keepAsking(): void {
    const open = this.#openMarks();
    const mark = this.#world.dice.oneIn(3)
      ? open[this.#world.dice.below(open.length || 1)]
      : open[0];
    if (mark !== undefined) this.#attempt(this.#ask(mark));
    const pauseMs = 1 + this.#world.dice.below(2 * ASK_PAUSE_MS);
    this.#world.cluster.kernel.schedule(pauseMs, () => this.#keepAsking());
  }

  #openMarks(): readonly number[] {
    return this.#events.marksBelow(this.#count).filter((mark) => !this.#events.isConfirmed(mark));
  }

  /** Asks about a mark, and searches the disks if it is erased. Returns what is missing. */
  async #ask(mark: number): Promise<readonly string[]> {
    const { cluster, coverage } = this.#world;
    const id = cluster.leaderId(0);
    if (id === undefined) return ["the partition has no leader"];
    const query = { topic: "orders", partition: 0, offsets: [mark], topicId: "", clusterId: "" };
    const { erasures } = present(cluster.machine(id).services, "services");
    const waitsFor = await erasures.waitsFor(query, CALL);
    for (const { kind } of waitsFor) if (kind !== "results") coverage.add(WAITS[kind]);
    if (waitsFor.length > 0) return waitsFor.map(({ message }) => message);
    cluster.note(`broker ${id} confirms the mark at offset ${mark}`);
    coverage.add("confirmation");
    if (this.#world.isStormy) coverage.add("confirmation during faults");
    // A replica that has carried out one mark has carried out all earlier ones.
    for (const each of this.#events.marksBelow(mark + 1)) this.#events.confirm(each);
    this.#search.searchAll();
    return [];
  }

  /** Reads the leader's log from its start to its end. */
  async #readAll(): Promise<void> {
    const leader = this.#world.cluster.leaderNow(0);
    if (leader === undefined) return;
    const maxBytes = this.#world.dice.pick([1_500, 50_000]);
    for (let from = leader.logStartOffset; from < leader.highWatermark;) {
      const check = this.#readCheck("a reader");
      const read = await leader.fetch({ offset: from, maxBytes, minBytes: 1, maxWaitMs: 0 });
      must(read.nextOffset > from, `a reader gets nothing at offset ${from}`);
      check(read.batches, { from, to: read.nextOffset });
      from = read.nextOffset;
      this.#world.coverage.add("read");
    }
  }

  async #readKey(key: string): Promise<void> {
    const keys = this.#world.cluster.replicas.get(this.#world.cluster.leaderId(0) ?? 0)?.hosted
      .keys;
    if (keys === undefined) return;
    const check = this.#readCheck(`a reader of ${key.trimEnd()}`);
    const direction = this.#world.dice.pick(["forwards", "backwards"]);
    const limits = { maxRecords: this.#world.dice.pick([2, 1_000]), maxBytes: 1_000_000 };
    for (let fromOffset: number | undefined, isFirst = true; isFirst || fromOffset !== undefined;) {
      const read = await keys.read({ key: encodeUtf8(key), direction, fromOffset, ...limits });
      const { batches, endOffset, nextOffset } = read;
      this.#events.checkRevision(key, read.revision, endOffset);
      if (direction === "forwards") {
        check(batches, { key, from: fromOffset ?? 0, to: nextOffset ?? endOffset });
      } else {
        const to = fromOffset === undefined ? endOffset : fromOffset + 1;
        check(batches.toReversed(), { key, from: (nextOffset ?? -1) + 1, to });
      }
      [fromOffset, isFirst] = [nextOffset, false];
    }
    this.#world.coverage.add("read of a key");
  }

  /** Checks the result of a read that begins now, which must lack what is erased by now. */
  #readCheck(who: string) {
    const events = this.#events;
    const wasErased = events.records.map((_, offset) => events.isErased(offset));
    return (
      batches: readonly Uint8Array[],
      range: Parameters<WrittenEvents["checkComplete"]>[1],
    ): void => {
      const offsets = events.offsetsOf(batches, who);
      const erased = offsets.find((offset) => wasErased[offset]);
      must(erased === undefined, `${who} has the erased offset ${erased}`);
      events.checkComplete(offsets, range, who);
    };
  }

  /** Once the faults have ended, every erasure is confirmed and every other record is there. */
  async #judge(): Promise<void> {
    const { cluster, coverage } = this.#world;
    const [events, count] = [this.#events, this.#count];
    const marks = events.marksBelow(count);
    const last = marks.at(-1);
    // The last mark is asked about even if it was confirmed before the last faults.
    for (let tries = 0, waits = ["unasked"]; last !== undefined && waits.length > 0; tries++) {
      const problem = `the mark at offset ${last} is never confirmed: ${waits.join("; ")}`;
      must(tries < CONFIRMATION.triesMax, problem);
      if (tries > 0) await cluster.pass(CONFIRMATION.pauseMs);
      waits = [...(await cluster.retried(0, () => this.#ask(last)))];
    }
    const ids = cluster.brokersOf("orders/0");
    const isComplete = (id: number): boolean =>
      cluster.replicas.get(id)?.log.segments().at(-1)?.nextOffset === count ||
      cluster.replicas.get(id)?.log.logStartOffset === count;
    await cluster.reach(() => ids.flatMap((id) => (isComplete(id) ? [] : `broker ${id} lags`)));
    for (const id of ids) {
      const frames = cluster.frames(id).filter(({ frame }) => frame.kind === "data");
      const batches = frames.map(({ frame }) => frame.payload);
      this.#readCheck(`broker ${id}`)(batches, { from: 0, to: count });
    }
    await cluster.until(() => cluster.leaderNow(0)?.highWatermark === count);
    await cluster.retried(0, () => this.#readAll());
    for (const key of new Set(events.records.map((record) => record.key))) {
      await cluster.retried(0, () => this.#readKey(key));
    }
    this.#search.searchAll();
    coverage.add("mark", marks.length);
    coverage.add("erased record", events.records.filter((_, at) => events.isErased(at)).length);
  }
}
