import { decodeUtf8, present, SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { MemoryObjectStore } from "@stratalog/object-store";
import { FlakyObjectStore } from "@stratalog/object-store/testing";
import type { PartContext } from "@stratalog/partition";
import {
  type HarnessOptions,
  openReplica,
  type ReplicaHarness,
  type TestBatch,
  testBatch,
} from "@stratalog/partition/testing";
import {
  type BlockTasks,
  decodeBatch,
  patchBaseOffset,
  patchLeaderEpoch,
} from "@stratalog/record-batch";
import { type ArchiveLimits, type ArchiveSettings, NO_ARCHIVE } from "../core/archive-settings.ts";
import { partitionFolder, parseObjectName } from "../core/object-name.ts";
import { ArchivePart } from "../io/archive-part.ts";
import { Bucket } from "../io/bucket.ts";
import { StoredPartition } from "../io/stored-partition.ts";

export const PLACE = { topicId: "topic", partition: 0, generation: 0 };
/** A batch of one value has 161 bytes, so an object takes four, in two blocks. */
const LIMITS = { objectBytes: 640, blockBytes: 320, readBytes: 200, pageObjects: 4 };
const SEGMENT_BATCHES = 4;

interface ArchiveHarnessOptions extends HarnessOptions {
  readonly objects?: MemoryObjectStore;
  readonly clusterId?: string;
  readonly takenOver?: readonly string[];
  readonly cacheBytes?: number;
  readonly backupRetentionMs?: number;
  readonly blockTasks?: BlockTasks;
  readonly settings?: Partial<ArchiveSettings>;
  readonly archiveLimits?: Partial<ArchiveLimits>;
}

/** The value of the record at an offset. */
export function valueAt(offset: number): string {
  return String(offset).padStart(91, ".");
}

/** The leader of an archived partition, with a store in memory. Its log has segments of four batches. */
export class ArchiveHarness {
  isDiskShort = false;
  /** Stands in for a window of message ids. */
  firstNeededOffset: number | undefined;
  readonly time: ManualTime;
  readonly objects: MemoryObjectStore;
  readonly store: FlakyObjectStore;
  readonly bucket: Bucket;
  readonly stored: StoredPartition;
  partition!: ReplicaHarness;
  part!: ArchivePart;
  #settings: ArchiveSettings;

  private constructor(options: ArchiveHarnessOptions) {
    const { time = new ManualTime(), objects = new MemoryObjectStore(), takenOver = [] } = options;
    const world = { clock: time, timers: time, random: new SeededRandom(1), logger: silentLogger };
    this.time = time;
    this.objects = objects;
    this.store = new FlakyObjectStore(objects, { ...world, latencyMs: 0 });
    this.stored = new StoredPartition(objects, PLACE);
    this.bucket = new Bucket({
      ...world,
      store: this.store,
      clusterId: options.clusterId ?? "cluster",
      cacheBytes: options.cacheBytes ?? 1e6,
      backupRetentionMs: options.backupRetentionMs ?? 0,
      blockTasks: options.blockTasks,
      takenOverIds: () => takenOver,
      limits: { ...LIMITS, ...options.archiveLimits },
    });
    this.#settings = { ...NO_ARCHIVE, isOn: true, uploadIntervalMs: 10_000, ...options.settings };
  }

  static async open(options: ArchiveHarnessOptions = {}): Promise<ArchiveHarness> {
    const harness = new ArchiveHarness(options);
    const { bucket, time, objects } = harness;
    const create = (context: PartContext): ArchivePart =>
      new ArchivePart(context, {
        clusterId: bucket.clusterId,
        topicId: PLACE.topicId,
        bucket,
        isDiskShort: () => harness.isDiskShort,
        queues: () => [],
      });
    const window = {
      name: "window",
      get firstNeededOffset() {
        return harness.firstNeededOffset;
      },
      save: () => undefined,
      restore: () => {},
      dropProposed: () => {},
    };
    const definitions = { archive: { create }, window: { create: () => window } };
    const partition = await openReplica({ ...options, time }, definitions);
    const { raft, replica, log, parts } = partition;
    harness.partition = partition;
    harness.part = parts.archive;
    harness.update({});
    raft.replay(replica.appliedIndex);
    raft.term = log.frames.at(-1)?.term ?? 0;
    raft.becomeLeader();
    await objects.put(`${bucket.clusterId}/id`, [Buffer.from(bucket.clusterId)]);
    await harness.run(3);
    return harness;
  }

  update(settings: Partial<ArchiveSettings>): void {
    this.#settings = { ...this.#settings, ...settings };
    this.part.update(this.#settings);
  }

  /** Commits batches of one record. */
  append(count: number, batch: TestBatch = {}): void {
    const { raft, log } = this.partition;
    for (let left = count; left > 0; left--) {
      const offset = log.nextOffset;
      const payload = testBatch({ values: [valueAt(offset)], timestampMs: 1 + offset, ...batch });
      patchBaseOffset(payload, 0, offset);
      patchLeaderEpoch(payload, 0, raft.term);
      raft.propose({ kind: "data", payload, span: 1 });
      const open = log.files.at(-1);
      const isFull = open === undefined || open.nextOffset - open.baseOffset === SEGMENT_BATCHES;
      const createdMs = this.time.wallMs();
      const last = isFull ? { baseOffset: offset, createdMs, sizeBytes: 0 } : open;
      const grown = { nextOffset: offset + 1, sizeBytes: last.sizeBytes + payload.length };
      log.files = [
        ...log.files.slice(0, isFull ? Infinity : -1),
        { ...last, ...grown, maxTimestampMs: 1 },
      ];
    }
    raft.commit();
  }

  /** Lets seconds pass, with the broker's maintenance. */
  async run(seconds: number): Promise<void> {
    const { raft, replica, log } = this.partition;
    for (let left = seconds; left > 0; left--) {
      this.bucket.maintain();
      replica.maintain();
      await this.settle();
      await this.time.advanceAsync(1_000);
      if (replica.isLeader) raft.commit();
      log.files = log.files.filter((file, at, all) => {
        return file.nextOffset > log.logStartOffset || at === all.length - 1;
      });
    }
  }

  /** Lets the work end that needs no time. */
  async settle(): Promise<void> {
    for (let round = 0; round < 60; round++) {
      await new Promise(setImmediate);
      await this.time.advanceAsync(1);
    }
  }

  /** Runs time until a call has ended. */
  async awaited<T>(call: Promise<T>): Promise<T> {
    const outcome = { isOver: false };
    void Promise.allSettled([call]).then(() => (outcome.isOver = true));
    while (!outcome.isOver) {
      await this.settle();
      if (this.partition.replica.isLeader) this.partition.raft.commit();
    }
    return await call;
  }

  /** The offsets that a reader gets from one on. Throws if a value is not that of its offset. */
  async replay(from: number): Promise<readonly number[]> {
    const { replica } = this.partition;
    const offsets: number[] = [];
    for (let offset = from; offset < replica.stableOffset;) {
      const request = { offset, maxBytes: 200, minBytes: 0, maxWaitMs: 0 };
      const { batches, nextOffset } = await this.awaited(replica.fetch(request));
      for (const record of batches.flatMap((batch) => [...decodeBatch(batch)])) {
        const value = decodeUtf8(present(record.value, "a value"));
        if (value !== valueAt(record.offset)) throw new Error(`${record.offset} has ${value}`);
        offsets.push(record.offset);
      }
      offset = nextOffset;
    }
    return offsets;
  }

  /** The objects of records under a cluster's id. */
  listed(clusterId = this.bucket.clusterId) {
    const folder = partitionFolder(clusterId, PLACE);
    const names = this.objects.names().filter((name) => name.startsWith(folder));
    return names.flatMap((name) => parseObjectName(folder, { name, sizeBytes: 0 }) ?? []);
  }

  /** Those objects as "first-end". */
  ranges(clusterId?: string): readonly string[] {
    return this.listed(clusterId).map(
      ({ firstOffset, endOffset }) => `${firstOffset}-${endOffset}`,
    );
  }

  get status() {
    return present(this.partition.replica.describe().archive, "the archive's status");
  }
}
