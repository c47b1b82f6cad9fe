import { decodeUtf8, encodeUtf8, SeededRandom } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { createLookupSemaphore } from "@stratalog/log-store";
import { MemoryFileSystem } from "@stratalog/log-store/testing";
import type { PartContext } from "@stratalog/partition";
import {
  type HarnessOptions,
  openReplica,
  type ReplicaHarness,
} from "@stratalog/partition/testing";
import { BatchBuilder, batchTasks, decodeBatch, MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { RunBlockCache } from "../core/run-block-cache.ts";
import { type IndexSettings, NO_INDEX } from "../core/index-settings.ts";
import { findRevisions } from "../io/find-revisions.ts";
import { IndexPart } from "../io/index-part.ts";
import { makeRun } from "../io/make-run.ts";
import { ReadScheduler } from "../io/read-scheduler.ts";
import { RevisionLists } from "../io/revision-lists.ts";
import type { KeyedRequest, KeyReadRequest } from "../ports/partition-keys.ts";

export const INDEX_DIRECTORY = "/index";

/** A record to append. The value null makes it a tombstone. */
export interface TestEvent {
  readonly key?: string;
  readonly value?: string | null;
  readonly id?: string;
}

export function eventBatch(
  events: readonly TestEvent[],
  producer: ConstructorParameters<typeof BatchBuilder>[0] = {},
): Uint8Array {
  const builder = new BatchBuilder(producer);
  for (const { key, value = "event", id } of events) {
    builder.append({
      key: key === undefined ? null : encodeUtf8(key),
      value: value === null ? null : encodeUtf8(value),
      headers: id === undefined ? [] : [{ key: MESSAGE_ID_HEADER, value: encodeUtf8(id) }],
      timestampMs: 1,
    });
  }
  return builder.build();
}

interface IndexHarnessOptions extends HarnessOptions {
  readonly fileSystem?: MemoryFileSystem;
  readonly settings?: Partial<IndexSettings>;
  readonly tableRows?: number;
}

/** The leader of a partition with an index in memory. Its Raft group commits when a call waits. */
export class IndexHarness {
  readonly partition: ReplicaHarness;
  readonly keys: IndexPart;
  readonly fileSystem: MemoryFileSystem;

  private constructor(partition: ReplicaHarness, keys: IndexPart, fileSystem: MemoryFileSystem) {
    this.partition = partition;
    this.keys = keys;
    this.fileSystem = fileSystem;
  }

  static async open(options: IndexHarnessOptions = {}): Promise<IndexHarness> {
    const { time = new ManualTime(), fileSystem = new MemoryFileSystem(), tableRows = 8 } = options;
    const indexOptions = {
      fileSystem,
      directory: INDEX_DIRECTORY,
      makeRun: makeRun.bind(undefined, fileSystem),
      findRevisions: findRevisions.bind(undefined, fileSystem),
      lookupSemaphore: createLookupSemaphore(fileSystem),
      // Two blocks, so that tests meet hits, misses and replaced blocks.
      blockCache: new RunBlockCache(8_192),
      // Tests await their reads without advancing the time.
      readScheduler: new ReadScheduler({ after: time.after.bind(time), endOfTurn: setImmediate }),
      revisionLists: new RevisionLists(),
      timers: time,
      random: new SeededRandom(time.monotonicMs()),
      inflate: (batch: Uint8Array) => batchTasks.recode(batch, Infinity),
      // So few, that a listing needs several passes.
      limits: { tableRows, listedOffsets: 7 },
    };
    const create = (context: PartContext): IndexPart => new IndexPart(context, indexOptions);
    const partition = await openReplica({ ...options, time }, { keys: { create } });
    const { raft, replica, log } = partition;
    const harness = new IndexHarness(partition, partition.parts.keys, fileSystem);
    raft.replay(replica.appliedIndex);
    raft.term = log.frames.at(-1)?.term ?? 0;
    raft.becomeLeader();
    raft.commit();
    harness.keys.update({ ...NO_INDEX, keys: "on", ...options.settings });
    await harness.settle();
    return harness;
  }

  /** Lets the background work end. */
  async settle(): Promise<void> {
    for (let last = -1; last !== this.#progress;) {
      last = this.#progress;
      await new Promise(setImmediate);
      await this.partition.time.advanceAsync(0);
      await new Promise(setImmediate);
    }
  }

  /** Starts a call. It ends with the base offset, or with the refusal. */
  send(batch: Uint8Array | readonly TestEvent[], request: Partial<KeyedRequest> = {}) {
    const bytes = batch instanceof Uint8Array ? batch : eventBatch(batch);
    const defaults = { acks: "all", timeoutMs: 60_000 } as const;
    return this.keys.produce({ batch: bytes, ...defaults, ...request }).then(
      ({ baseOffset }) => baseOffset,
      (error: unknown) => error,
    );
  }

  async append(...call: Parameters<IndexHarness["send"]>): Promise<unknown> {
    const sent = this.send(...call);
    await this.commit();
    return await sent;
  }

  async commit(): Promise<void> {
    await this.settle();
    this.partition.raft.commit();
    await this.settle();
  }

  async read(key: string, request: Partial<KeyReadRequest> = {}) {
    const defaults = { direction: "forwards", maxRecords: 1e6, maxBytes: 1e9 } as const;
    const result = await this.keys.read({ ...defaults, key: encodeUtf8(key), ...request });
    const records = result.batches.flatMap((batch) => {
      const ascending = [...decodeBatch(batch, 0)];
      return request.direction === "backwards" ? ascending.toReversed() : ascending;
    });
    const keys = new Set(records.map((record) => decodeUtf8(record.key ?? new Uint8Array())));
    return { ...result, keys: [...keys], offsets: records.map(({ offset }) => offset) };
  }

  get #progress(): number {
    return this.fileSystem.callCount + (this.keys.status?.indexedOffset ?? 0);
  }
}
