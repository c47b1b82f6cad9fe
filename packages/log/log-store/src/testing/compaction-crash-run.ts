import { assert, CodedError, groupNumber, present, SeededRandom } from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore } from "@stratalog/base/testing";
import type { LogCleaner } from "../io/compaction/log-cleaner.ts";
import type { GroupLog } from "../io/groups/group-log.ts";
import type { GroupWrite, LogStore } from "../io/log-store.ts";
import { FileSystemError } from "../ports/file-system.ts";
import {
  CRASH_DIRECTORY,
  CrashExaminer,
  type Expectation,
  ObservedKeyValue,
  openTightStore,
} from "./crash-examiner.ts";
import { compressLog } from "./compress-log.ts";
import { type CrashOutcome, type CrashRun, HARMLESS } from "./crash-run.ts";
import { nextPlace, plainFrame } from "./frames.ts";
import { EAGER_POLICY, eagerRequest, FullLog, keyedFrame, type Update } from "./keyed-log.ts";
import { type FileCall, MemoryFileSystem } from "./memory-file-system.ts";

const group = groupNumber(1);
const KEY_COUNT = 24;
/** Holds half of the keys. */
const FEW_KEY_BYTES = 200;
const WRITER_COUNT = 2;
const STEPS_PER_ROUND = 8;
/** Smaller segments are not compressed. */
const COMPRESSED_SEGMENT_BYTES = 6_000;
const CLEANED_FILE = /-\d+\.(seg|idx)$/;

/** Events that must occur in the workloads together. */
export const COMPACTION_EVENTS = [
  "rounds",
  "rounds on a full disk",
  "compressions",
  "rounds with too many keys",
  "tombstone removals",
  "aborts",
  "removals of ends",
  "retention in a round",
  "resets in a round",
  "drops in a round",
] as const;

/** Writes keyed records, some in transactions, and compacts them while other changes disturb it. */
class CompactionWorkload {
  readonly counts: Record<string, number> = {};
  readonly #store: LogStore;
  readonly #fileSystem: MemoryFileSystem;
  readonly #log: GroupLog;
  readonly #cleaner: LogCleaner;
  readonly #random: SeededRandom;
  readonly #full = new FullLog();
  readonly #isCompressed: boolean;
  readonly #isSplit: boolean;
  #term = 1;
  #committed = { index: 0, offset: 0 };
  #isDropping = false;

  constructor(
    store: LogStore,
    fileSystem: MemoryFileSystem,
    { seed, isCompressed, isSplit }: CrashRun,
  ) {
    this.#isSplit = isSplit === true;
    this.#isCompressed = isCompressed === true;
    this.#fileSystem = fileSystem;
    this.#store = store;
    this.#log = store.view(group);
    this.#cleaner = store.openCleaner(group);
    this.#random = new SeededRandom(seed);
  }

  async run(steps: number): Promise<void> {
    for (let step = 1; step <= steps; step++) {
      if (this.#isCompressed) this.#log.segmentBytes = COMPRESSED_SEGMENT_BYTES;
      await this.#append();
      if (step % ((this.#isCompressed ? 2 : 1) * STEPS_PER_ROUND) > 0) continue;
      if (this.#isCompressed) await this.#compress();
      if (this.#isSplit) await this.#split();
      await this.#round(() => this.#disturb());
      const { cleanOffset } = this.#cleaner.status();
      assert(cleanOffset <= this.#stableOffset, "uncommitted records were compacted");
      await this.#full.check(this.#log, cleanOffset);
    }
    await this.#append();
    await this.#round(async () => {
      if (this.#isDropping || this.#random.below(3) > 0) return;
      this.#isDropping = true;
      this.#count("drops in a round");
      await this.#store.dropGroup(group);
    });
  }

  /** What must hold after a crash now. The recovered log must also let its compaction go on. */
  expectation(): Expectation {
    const [committed, isDropping] = [this.#committed, this.#isDropping];
    const stableOffset = this.#stableOffset;
    const { transactions } = this.#full;
    const reportedOffset = this.#cleaner.durableCleanOffset;
    return async ({ store, fileSystem }) => {
      if (isDropping && store.group(group) === undefined) return;
      const [log, cleaner] = [store.view(group), store.openCleaner(group)];
      assert(log.lastIndex >= committed.index, "acknowledged entries are lost");
      assert(cleaner.durableCleanOffset >= reportedOffset, "the clean offset has gone back");
      await this.#full.check(log, cleaner.durableCleanOffset);
      if (await cleaner.clean({ ...eagerRequest(fileSystem, stableOffset), transactions })) {
        await this.#full.check(log, cleaner.status().cleanOffset);
      }
    };
  }

  /** Refuses some writes of cleaned segments. */
  fillDisk({ operation, path }: FileCall): void {
    if (operation !== "write" || !CLEANED_FILE.test(path) || this.#random.below(40) > 0) return;
    throw new FileSystemError("ENOSPC", operation, path);
  }

  get #stableOffset(): number {
    return this.#full.transactions.stableOffset(this.#committed.offset);
  }

  async #compress(): Promise<void> {
    const { counts } = this.#store.compressor;
    const { plainBytes } = counts;
    const { pace } = eagerRequest(this.#fileSystem, 0);
    // Frames reach their segments, and so close them, with a flush.
    await this.#store.checkpoint();
    await compressLog(this.#store, this.#log, { ...pace, admit: () => this.#disturb() });
    if (counts.plainBytes > plainBytes) this.#count("compressions");
    await this.#full.check(this.#log, this.#cleaner.status().cleanOffset);
  }

  async #split(): Promise<void> {
    const log = this.#log;
    const { pace } = eagerRequest(this.#fileSystem, 0);
    log.segmentMs = 0;
    log.smallSegmentMs = Infinity;
    log.setLogStart(Math.floor(this.#stableOffset / 2));
    await this.#store.checkpoint();
    const before = new Set(log.segments().map(({ baseIndex }) => baseIndex));
    await this.#store.splitter.sweep(
      { ...pace, admit: () => this.#disturb() },
      new AbortController().signal,
    );
    if (log.segments().some((one) => one.generation && !before.has(one.baseIndex)))
      this.#count("splits");
    await this.#full.check(log, this.#cleaner.status().cleanOffset);
  }

  async #round(meanwhile: () => Promise<void>): Promise<void> {
    const [cleaner, random] = [this.#cleaner, this.#random];
    // Segments that were written under a larger limit are split.
    this.#log.segmentBytes = present([600, 2_000, 4_000][random.below(3)], "size");
    if (random.below(2) === 0) {
      // The sealed segment then has all entries, also those that are not committed.
      await this.#store.checkpoint();
      await cleaner.sealOverdue(EAGER_POLICY);
    }
    const keyBytes = random.below(3) === 0 ? FEW_KEY_BYTES : undefined;
    const request = eagerRequest(this.#fileSystem, this.#stableOffset, keyBytes);
    const { transactions } = this.#full;
    const { endsRemovedBelow } = this.#log;
    const pace = { ...request.pace, admit: meanwhile };
    const removedBelow = this.#log.tombstonesRemovedBelow;
    try {
      if (await cleaner.clean({ ...request, pace, transactions })) this.#count("rounds");
    } catch (error) {
      if (!CodedError.is(error) || error.code !== "STORAGE_FULL") throw error;
      this.#count("rounds on a full disk");
    }
    if (cleaner.isInPass) this.#count("rounds with too many keys");
    if (this.#log.tombstonesRemovedBelow > removedBelow) this.#count("tombstone removals");
    if (this.#log.endsRemovedBelow > endsRemovedBelow) this.#count("removals of ends");
    if (random.below(3) > 0) await cleaner.persist();
    cleaner.agree(cleaner.durableCleanOffset, EAGER_POLICY);
  }

  async #disturb(): Promise<void> {
    const log = this.#log;
    const choice = this.#random.below(150);
    if (choice < 15) await this.#append();
    else if (choice < 25) await this.#store.checkpoint();
    else if (choice < 29) {
      this.#count("retention in a round");
      log.setLogStart(this.#random.below(this.#stableOffset + 1));
    } else if (choice === 29) {
      this.#count("resets in a round");
      const reset = { index: log.lastIndex + 3, term: this.#term, nextOffset: log.nextOffset + 5 };
      await this.#write({ reset, frames: [] }, reset.index);
      this.#full.transactions.open.clear();
    }
  }

  /** Appends an entry. A new leader first truncates those that are not committed. */
  async #append(): Promise<void> {
    const random = this.#random;
    const { index, offset } = this.#committed;
    if (random.below(8) === 0) {
      const frame = plainFrame(
        { term: ++this.#term, index: index + 1, baseOffset: offset },
        "noop",
      );
      return this.#write({ truncateFrom: frame.index, frames: [frame] }, frame.index);
    }
    const updates = Array.from({ length: 1 + random.below(4) }, (): Update => {
      const lengthMax = this.#isCompressed ? 800 : 200;
      const value = random.below(4) === 0 ? null : "v".repeat(random.below(lengthMax));
      return [`k${random.below(KEY_COUNT)}`, value];
    });
    if (random.below(2) === 0) return this.#appendInTransaction(updates);
    const frame = keyedFrame(nextPlace(this.#log, this.#term), updates);
    return this.#write({ frames: [frame] }, random.below(3) === 0 ? index : frame.index);
  }

  /** Its entries are committed at once, so that no truncation changes what is open. */
  async #appendInTransaction(updates: readonly Update[]): Promise<void> {
    const { transactions } = this.#full;
    const writer = this.#random.below(WRITER_COUNT);
    const place = nextPlace(this.#log, this.#term);
    const batch = keyedFrame(place, updates, transactions.write(writer, place.baseOffset));
    await this.#write({ frames: [batch] }, batch.index);
    if (this.#random.below(3) === 0) return;
    const end = transactions.endFrame(nextPlace(this.#log, this.#term));
    await this.#write({ frames: [end] }, end.index);
    const outcome = this.#random.below(3) === 0 ? "abort" : "commit";
    transactions.end(writer, end.baseOffset, outcome);
    if (outcome === "abort") this.#count("aborts");
  }

  async #write(change: Omit<GroupWrite, "group">, commit: number): Promise<void> {
    for (const frame of change.frames) this.#full.add(frame);
    const write = { ...change, group, hardState: { term: this.#term, vote: 0, commit } };
    await new Promise<void>((resolve) => this.#store.write([write], resolve));
    const { lastIndex, nextOffset } = this.#log;
    if (commit === lastIndex) this.#committed = { index: commit, offset: nextOffset };
  }

  #count(event: (typeof COMPACTION_EVENTS)[number] | "splits"): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1;
  }
}

/**
 * Compacts a log of `steps` entries, and crashes before every call that changes the disk and around
 * every write of the key-value store. Each recovered log must give the view of the full one.
 */
export async function crashCompactionEverywhere(run: CrashRun): Promise<CrashOutcome> {
  const fileSystem = new MemoryFileSystem();
  await fileSystem.makeDirectory(CRASH_DIRECTORY);
  await fileSystem.syncDirectory("/");
  const keyValue = new ObservedKeyValue(new MemoryKeyValueStore());
  const store = await openTightStore(fileSystem, keyValue, new ManualTime());
  await store.createGroup({ group, kind: "partition", replicaEpoch: 1 });
  run.sabotage?.(fileSystem);
  const workload = new CompactionWorkload(store, fileSystem, run);
  const examiner = new CrashExaminer(() => workload.expectation(), run.seed, run.density);
  const live = { fileSystem, keyValue: keyValue.inner };
  let points = 0;
  fileSystem.observer = async (call) => {
    // Other workloads crash at the calls of the write-ahead log.
    if (HARMLESS.has(call.operation) || call.path.includes("/wal")) return;
    await examiner.examine(live, points++, call);
    workload.fillDisk(call);
  };
  keyValue.observer = () => examiner.examine(live, points++);
  await workload.run(run.steps);
  await store.close();
  const { failures, states, tally } = examiner;
  return { failures, points, states, tally, counts: workload.counts };
}
