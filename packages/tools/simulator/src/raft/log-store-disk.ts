import {
  type GroupNumber,
  type KeyValueStore,
  present,
  replicaIdentity,
  silentLogger,
} from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { FileSystemError, frameCodec, LogStore } from "@stratalog/log-store";
import { type GroupLog } from "@stratalog/log-store/testing";
import { MemoryFileSystem } from "@stratalog/log-store/testing";
import type { SimNode } from "../kernel/sim-node.ts";
import type { PlacedReplicas, ReplicaLogs, SimDisk } from "./sim-disk.ts";
import { SnapshotShelf } from "./snapshot-shelf.ts";
import { Violation } from "./violation.ts";

export interface LogStoreDiskOptions {
  /** Minimum and maximum time of a read, write or sync. */
  readonly latencyMs: readonly [minimum: number, maximum: number];
  /** tiny: files roll, flush and are read from disk all the time. */
  readonly sizes: "tiny" | "usual";
  /** Free bytes below which the store treats its disk as full. Default: the store's own. */
  readonly reserveBytes?: number;
  /** A write or sync of the running process failed, so that it must end. Default: a violation. */
  readonly onFatal?: (error: Error) => void;
}

const DIRECTORY = "/data";
const SLOW_CALLS: ReadonlySet<string> = new Set(["dataSync", "syncDirectory", "write", "read"]);
const FAILING_CALLS: ReadonlySet<string> = new Set(["dataSync", "syncDirectory", "write"]);
/** One in so many calls fails once a failure is due, so that it is not always the next write. */
const FAILING_CALL_RATE = 5;
const KIB = 1024;
const TINY = {
  walFileBytes: 16 * KIB,
  walBypassBytes: 150,
  segmentBytes: 2 * KIB,
  tailCacheBytes: 4 * KIB,
  cacheSweepMs: 200,
  flushBytes: 500,
  flushMs: 50,
  indexIntervalBytes: 300,
  checkpointIntervalMs: 700,
};
const USUAL = { walFileBytes: 256 * KIB, walBypassBytes: 300, checkpointIntervalMs: 5000 };

/**
 * A disk with the real log store on a file system in memory. A crash of the machine is a killed
 * process or a power cut. The seed decides which unsynced sectors and names survive a power cut.
 */
export class LogStoreDisk implements SimDisk {
  readonly node: SimNode;
  readonly codec = frameCodec;
  readonly snapshots: SnapshotShelf;
  readonly #options: LogStoreDiskOptions;
  /** Replaced by each crash. */
  fileSystem = new MemoryFileSystem();
  #keyValue = new MemoryKeyValueStore();
  #store: LogStore | undefined;
  #isFailureDue = false;

  constructor(node: SimNode, options: LogStoreDiskOptions) {
    this.node = node;
    this.#options = options;
    this.snapshots = new SnapshotShelf(node, () => this.#latency());
  }

  /** The key-value store that the log store shares with the rest of the process. */
  get keyValue(): KeyValueStore {
    return this.#keyValue;
  }

  /** Makes one of the next writes or syncs fail. */
  failSoon(): void {
    this.#isFailureDue = true;
  }

  /** Limits the free space until the limit is set again or the machine crashes. */
  limitFreeBytes(freeBytes: number): void {
    this.fileSystem.capacityBytes = this.fileSystem.usedBytes() + freeBytes;
  }

  async boot(replicas: PlacedReplicas): Promise<LogStore> {
    const { runNumber } = this.node;
    // A crash replaces both, and a process that it ends must not reach those of the next.
    const { fileSystem, keyValue } = this;
    fileSystem.observer = ({ operation, path }) => {
      if (this.#isFailureDue && FAILING_CALLS.has(operation)) this.#maybeFail(operation, path);
      if (SLOW_CALLS.has(operation)) return this.#wait();
    };
    await fileSystem.makeDirectory(DIRECTORY);
    await fileSystem.syncDirectory("/");
    const { reserveBytes } = this.#options;
    const store = await LogStore.open({
      fileSystem,
      keyValue,
      clock: this.node.clock,
      timers: this.node.timers,
      logger: silentLogger,
      directory: DIRECTORY,
      onFatal: (error) => {
        if (this.node.runNumber !== runNumber || this.node.state === "down") return;
        if (this.#options.onFatal === undefined) throw error;
        this.#options.onFatal(error);
      },
      ...(reserveBytes === undefined ? {} : { diskReserveBytes: reserveBytes }),
      ...(this.#options.sizes === "tiny" ? TINY : USUAL),
    });
    for (const { group, state, reason } of store.groups()) {
      if (state === "ready") continue;
      throw new Violation(`a crash damages no log: group ${group} at ${this.node.id}: ${reason}`);
    }
    for (const [group, replica] of replicas) await this.#place(store, group, replica);
    if (this.node.runNumber === runNumber) this.#store = store;
    return store;
  }

  /** Makes the group's log that of `replica`, deleting any other's. Undefined only deletes. */
  place(group: GroupNumber, replica: number | undefined): Promise<void> {
    return this.#place(present(this.#store, "open log store"), group, replica);
  }

  async #place(store: LogStore, group: GroupNumber, replica: number | undefined): Promise<void> {
    this.snapshots.assign(group, replica);
    const replicaEpoch = replica === undefined ? undefined : replicaIdentity(replica).replicaEpoch;
    if (store.group(group)?.descriptor.replicaEpoch !== replicaEpoch) await store.dropGroup(group);
    if (replicaEpoch === undefined) return;
    await store.createGroup({ group, kind: "partition", replicaEpoch });
  }

  crash(): void {
    const { random } = this.node;
    const old = this.fileSystem;
    const isPowerCut = random.below(2) === 0;
    const keep = present([0, 0.5, 1][random.below(3)], "survival");
    this.fileSystem = isPowerCut ? old.afterPowerCut({ random, keep }) : old.afterKill();
    old.die();
    const { unsyncedCount } = this.#keyValue;
    const survivors = isPowerCut ? random.below(unsyncedCount + 1) : unsyncedCount;
    this.#keyValue = this.#keyValue.crash(survivors);
    this.#store = undefined;
  }

  logs(group: GroupNumber): ReplicaLogs | undefined {
    const visible = this.#log(group);
    return visible === undefined ? undefined : { visible, durable: undefined };
  }

  dropPrefix(group: GroupNumber, index: number): void {
    this.#log(group)?.dropPrefix(index);
  }

  /** Always unknown: only a crash shows what the log store has made durable. */
  hasDurable(): undefined {}

  #log(group: GroupNumber): GroupLog | undefined {
    return this.#store?.group(group);
  }

  #maybeFail(operation: string, path: string): void {
    // The sync of "/" comes from `boot`, not from the store under test, so it never fails.
    if (path === "/" || this.node.random.below(FAILING_CALL_RATE) > 0) return;
    this.#isFailureDue = false;
    this.node.kernel.note(`failed ${operation} ${this.node.id}`);
    throw new FileSystemError("EIO", operation, path);
  }

  #wait(): Promise<void> {
    return new Promise((resolve) => {
      this.node.schedule(this.#latency(), resolve);
    });
  }

  #latency(): number {
    const [minimum, maximum] = this.#options.latencyMs;
    return minimum + this.node.random.fraction() * (maximum - minimum);
  }
}
