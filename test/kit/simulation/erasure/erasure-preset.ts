import { CodedError, encodeUtf8, present, SUBCODE } from "@stratalog/base";
import { MemoryObjectStore } from "@stratalog/object-store";
import { Dice, must, SimulationFailure } from "@stratalog/simulator";
import { BatchWriter } from "../batch-writer.ts";
import { CALL } from "../changing-cluster.ts";
import { AgingCluster } from "../mending/aging-cluster.ts";
import { AGING_FAULTS, AgingFaults } from "../mending/aging-faults.ts";
import { ROT_KINDS } from "../faults/disk-rot.ts";
import { COMPACTED_AT_ONCE } from "../mending/mending-preset.ts";
import { Coverage } from "../runner/coverage.ts";
import type { TransactionRunReport } from "../transactions/transactions-preset.ts";
import { ERASURE_FAULTS, ErasureFaults } from "./erasure-faults.ts";
import { SecretSearch } from "./secret-search.ts";
import { WrittenEvents } from "./written-events.ts";

/** A misdirected block is a copy of records that no broker has made, and so none can erase. */
const DAMAGE = ROT_KINDS.filter((kind) => kind !== "misdirected block");
const COVERED = [
  ...DAMAGE,
  ...AGING_FAULTS,
  ...ERASURE_FAULTS,
  ...(["mark", "erased record", "confirmation", "confirmation during faults"] as const),
  ...(["wait for a broker", "wait for a replica", "wait for files"] as const),
  "wait for the archive",
  ...(["repaired range", "copy adopted", "deleted records", "read", "read of a key"] as const),
] as const;
const WAITS = {
  broker: "wait for a broker",
  replica: "wait for a replica",
  files: "wait for files",
  archive: "wait for the archive",
} as const;
/** No fault explains these refusals. */
const BUGS: readonly string[] = ["INTERNAL", "INVALID_REQUEST"];
const ARCHIVE_SETTINGS = ["remote.storage.url=file:///archive"];
const ARCHIVED = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
const STEP_MS = 250;
const ASK_PAUSE_MS = 120;
/** A confirmation waits for a minute after an upload that a change of leader has interrupted. */
const CONFIRMATION = { pauseMs: 500, triesMax: 200 };
/** Two keys of this size fill the sieve's memory. */
const LONG_KEY_BYTES = 300;

/**
 * Appends, erases and reads entities among crashes, elections, moves, repairs, compaction and
 * uploads, all drawn from one seed. Throws `SimulationFailure` when a record outlives the
 * confirmation of its erasure, another one is lost, or an erasure is never confirmed.
 */
export async function runErasure(seed: number): Promise<TransactionRunReport> {
  const run = new ErasureRun(seed);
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

function shapeOf(dice: Dice) {
  return {
    isCompacted: dice.oneIn(3),
    hasSpare: dice.oneIn(2),
    isArchived: dice.oneIn(3),
    trims: dice.oneIn(3),
    /** Whether erasure is turned on for a topic that has records already. */
    beginsLate: dice.oneIn(4),
    /** A large cache still has the records that a pass removes. */
    tailCacheBytes: dice.pick([2_048, 1_000_000]),
    keyBytes: dice.oneIn(4) ? LONG_KEY_BYTES : 0,
    markOdds: dice.pick([4, 8, 25]),
    /** How long the files of a replica that has moved away are kept. */
    keepFilesMs: dice.pick([0, 4_000]),
  };
}

class ErasureRun {
  readonly cluster: AgingCluster;
  readonly coverage = new Coverage(COVERED);
  readonly #dice: Dice;
  readonly #shape: ReturnType<typeof shapeOf>;
  readonly #events: WrittenEvents;
  readonly #search: SecretSearch;
  readonly #faults: AgingFaults;
  readonly #aimed: ErasureFaults;
  #writer: BatchWriter | undefined;
  #isStormy = false;

  constructor(seed: number) {
    const segmentBytes = seed % 3 === 0 ? 9_216 : 3_072;
    const cluster = new AgingCluster({ seed, founders: 3, joiners: 1, segmentBytes });
    const dice = new Dice(cluster.random);
    const shape = shapeOf(dice);
    const store = new MemoryObjectStore();
    [this.cluster, this.#dice, this.#shape] = [cluster, dice, shape];
    const nowMs = (): number => cluster.machine(1).node.clock.wallMs();
    this.#events = new WrittenEvents(dice, { ...shape, nowMs });
    this.#search = new SecretSearch(cluster, store, this.#events.isErased);
    this.#faults = new AgingFaults(cluster, dice, this.coverage, shape.hasSpare);
    this.#aimed = new ErasureFaults(cluster, dice, this.#faults, (name) => this.coverage.add(name));
    for (const machine of cluster.machines) {
      machine.store = store;
      machine.storageLimits = { ...machine.storageLimits, tailCacheBytes: shape.tailCacheBytes };
      machine.settings = [
        ...machine.settings,
        // Each replica erases at its own pace, so a repair or a copy can bring records back.
        `log.cleaner.backoff.ms=${dice.pick([100, 100, 400, 1_500])}`,
        "log.cleaner.dedupe.buffer.size=1024",
        `repair.keep.files.ms=${shape.keepFilesMs}`,
        ...(shape.isArchived ? ARCHIVE_SETTINGS : []),
      ];
    }
    this.#aimed.delayUploads(store);
    const { onLaunch } = cluster;
    cluster.onLaunch = (machine, disk) => {
      onLaunch?.(machine, disk);
      this.#search.watchWrites(machine.id, disk);
      this.#aimed.delayCalls(machine.id, disk);
    };
  }

  get #count(): number {
    return this.#writer?.count ?? 0;
  }

  async run(): Promise<void> {
    const { cluster, coverage } = this;
    const dice = this.#dice;
    cluster.kernel.onEvent = () => {
      this.#faults.watch();
      this.#search.watch();
    };
    const writer = await this.#begin();
    this.#keepAsking();
    for (let left = dice.pick([1, 1, 2]); left > 0; left--) {
      // Two replicas with damage among deleted records may each wait for the other to be whole.
      const damages = dice.oneIn(2) && !this.#shape.trims;
      if (damages) this.#faults.damage(await cluster.age(), DAMAGE);
      await this.#storm();
      await this.#faults.heal();
    }
    await writer.stop();
    if (dice.oneIn(4)) await cluster.crashAndRestart();
    await this.#judge();
    coverage.add("repaired range", cluster.countLines("replaced by an intact copy"));
    coverage.add("copy adopted", cluster.countLines("copied a replica's"));
  }

  async #begin(): Promise<BatchWriter> {
    const { cluster } = this;
    const { isCompacted, isArchived, hasSpare, beginsLate } = this.#shape;
    const erasure = { "erasure.ms": String(this.#dice.pick([1_000, 1_000, 2_500])) };
    await cluster.start(1, 2, 3);
    await cluster.createTopic({
      "index.keys": "true",
      ...(isCompacted && COMPACTED_AT_ONCE),
      ...(isArchived && ARCHIVED),
      ...(!beginsLate && erasure),
    });
    if (hasSpare) await cluster.start(4);
    this.#events.mayErase = !beginsLate;
    const writer = new BatchWriter(cluster, 0, this.#events.batchAt);
    this.#writer = writer;
    await cluster.until(() => writer.count >= 25);
    if (beginsLate) {
      const change = { name: "orders", set: erasure, reset: [], isDryRun: false };
      await cluster.settled(cluster.services.topics.alterConfig(change, CALL));
      this.#events.mayErase = true;
    }
    return writer;
  }

  async #storm(): Promise<void> {
    const { cluster } = this;
    const [dice, faults, aimed] = [this.#dice, this.#faults, this.#aimed];
    const anyReplica = (): number => dice.pick(cluster.brokersOf("orders/0"));
    const steps = {
      scrub: () => faults.spawn(cluster.scrub(anyReplica())),
      read: () => this.#attempt(this.#readAll()),
      readKey: () => this.#attempt(this.#readKey(dice.pick(this.#events.records).key)),
      crash: () => aimed.crash(dice.pick(cluster.serving).id),
      crashInPass: () => aimed.crashInPass(anyReplica()),
      crashInRepair: () => faults.crashInRepair(anyReplica()),
      move: () => faults.spawn(faults.move()),
      isolate: () => faults.isolateLeader(),
      lag: () => aimed.lag(anyReplica()),
      slow: () => aimed.slowDown(anyReplica()),
    };
    const { readKey, crashInPass, move, slow } = steps;
    const trim = (): void => this.#attempt(this.#trim());
    const often = [readKey, crashInPass, crashInPass, move, slow];
    const choices = [...Object.values(steps), ...often, ...(this.#shape.trims ? [trim, trim] : [])];
    this.#isStormy = true;
    for (let left = 5 + dice.below(8); left > 0; left--) {
      if (cluster.serving.length > 0) dice.pick(choices)();
      await cluster.pass(1 + dice.below(2 * STEP_MS));
    }
    await aimed.end();
    this.#isStormy = false;
  }

  /** Lets a call run in the background, where a broker may refuse it. */
  #attempt(call: Promise<unknown>): void {
    const work = call.then(
      () => {},
      (error: unknown) => {
        if (!CodedError.is(error)) throw error;
        // A leader's metadata may not have the setting yet.
        const isEarly = error.details["subcode"] === SUBCODE.settingMissing;
        if (BUGS.includes(error.code) && !isEarly) throw error;
      },
    );
    this.#faults.spawn(work);
  }

  #keepAsking(): void {
    const open = this.#openMarks();
    const mark = this.#dice.oneIn(3) ? open[this.#dice.below(open.length || 1)] : open[0];
    if (mark !== undefined) this.#attempt(this.#ask(mark));
    const pauseMs = 1 + this.#dice.below(2 * ASK_PAUSE_MS);
    this.cluster.kernel.schedule(pauseMs, () => this.#keepAsking());
  }

  #openMarks(): readonly number[] {
    return this.#events.marksBelow(this.#count).filter((mark) => !this.#events.isConfirmed(mark));
  }

  /** Asks about a mark, and searches the disks if it is erased. Returns what is missing. */
  async #ask(mark: number): Promise<readonly string[]> {
    const { cluster, coverage } = this;
    const id = cluster.leaderId(0);
    if (id === undefined) return ["the partition has no leader"];
    const query = { topic: "orders", partition: 0, offsets: [mark], topicId: "", clusterId: "" };
    const { erasures } = present(cluster.machine(id).services, "services");
    const waitsFor = await erasures.waitsFor(query, CALL);
    for (const { kind } of waitsFor) coverage.add(WAITS[kind]);
    if (waitsFor.length > 0) return waitsFor.map(({ message }) => message);
    cluster.note(`broker ${id} confirms the mark at offset ${mark}`);
    coverage.add("confirmation");
    if (this.#isStormy) coverage.add("confirmation during faults");
    // A replica that has carried out one mark has carried out all earlier ones.
    for (const each of this.#events.marksBelow(mark + 1)) this.#events.confirm(each);
    this.#search.searchAll();
    return [];
  }

  async #trim(): Promise<void> {
    const leader = this.cluster.leaderNow(0);
    if (leader === undefined) return;
    const before = this.#dice.below(leader.highWatermark + 1);
    this.#events.trimmedOffset = Math.max(this.#events.trimmedOffset, before);
    this.cluster.note(`the records below offset ${before} are deleted`);
    await leader.deleteRecords({ before, timeoutMs: 1_000 });
    this.coverage.add("deleted records");
  }

  /** Reads the leader's log from its start to its end. */
  async #readAll(): Promise<void> {
    const leader = this.cluster.leaderNow(0);
    if (leader === undefined) return;
    const maxBytes = this.#dice.pick([1_500, 50_000]);
    for (let from = leader.logStartOffset; from < leader.highWatermark; ) {
      const check = this.#readCheck("a reader");
      const read = await leader.fetch({ offset: from, maxBytes, minBytes: 1, maxWaitMs: 0 });
      must(read.nextOffset > from, `a reader gets nothing at offset ${from}`);
      check(read.batches, { from, to: read.nextOffset });
      from = read.nextOffset;
      this.coverage.add("read");
    }
  }

  async #readKey(key: string): Promise<void> {
    const keys = this.cluster.replicas.get(this.cluster.leaderId(0) ?? 0)?.hosted.keys;
    if (keys === undefined) return;
    const check = this.#readCheck(`a reader of ${key.trimEnd()}`);
    const direction = this.#dice.pick(["forwards", "backwards"]);
    const limits = { maxRecords: this.#dice.pick([2, 1_000]), maxBytes: 1_000_000 };
    for (
      let fromOffset: number | undefined, isFirst = true;
      isFirst || fromOffset !== undefined;
    ) {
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
    this.coverage.add("read of a key");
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
    const { cluster, coverage } = this;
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
      cluster.replicas.get(id)?.log.firstOffset === count;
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
    this.#faults.watch();
    must(cluster.losses.length === 0, cluster.losses.join());
    coverage.add("mark", marks.length);
    coverage.add("erased record", events.records.filter((_, at) => events.isErased(at)).length);
  }
}
