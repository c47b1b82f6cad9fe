import { isError, Semaphore } from "@stratalog/base";
import { TailBudget } from "../core/tail-budget.ts";
import { indexInterval } from "../core/index-file.ts";
import { INITIAL_HARD_STATE, type StoredHardState } from "../core/hard-state.ts";
import { isRefusedAtStop } from "./wal/checkpoint-store.ts";
import type { StoreDependencies } from "./groups/group-entry.ts";
import type { DurablePoint } from "./groups/group-writer.ts";
import { HandleCache } from "./files/handle-cache.ts";
import { IndexCache } from "./segments/index-cache.ts";
import { createLookupSemaphore } from "./segments/lookup-semaphore.ts";
import { BufferPool } from "./files/buffer-pool.ts";
import { PieceBuilder } from "./pieces/piece-builder.ts";
import type { RecoveryPoint } from "./recovery/recovery.ts";
import { type LogStoreOptions, logStoreSettings } from "./store-options.ts";

/**
 * Maximum number of concurrent reads for scans. One read delivers a gigabyte per second from the
 * page cache, as much as the event loop can verify. A second one would only take the core that a
 * commit needs.
 */
const COLD_READS_MAX = 1;
/** The kernel does not read ahead for copies, so their next reads wait at the disk. */
const COPY_READS_MAX = 3;
/** Unused buffers to keep, shared by reads, segments and the WAL. */
const BUFFERS_KEPT_MAX = 16;
/** A segment's identity is its creation time plus a counter that wraps at this value. */
const IDENTITY_COUNTER_MAX = 1024;

/** Reports how far the log is durable after recovery. */
interface DurableSource {
  readonly durableBatch: number;
  hardStateOf(group: number): StoredHardState;
}

/** The durable end of the log: first the result of recovery, then the WAL's progress. */
export class DurableProgress implements DurablePoint, RecoveryPoint {
  recoveredBatch = 0;
  hardStates: ReadonlyMap<number, StoredHardState> = new Map();
  #source: DurableSource | undefined;

  get batch(): number {
    return this.#source?.durableBatch ?? this.recoveredBatch;
  }

  hardStateOf(group: number): StoredHardState {
    if (this.#source !== undefined) return this.#source.hardStateOf(group);
    return this.hardStates.get(group) ?? INITIAL_HARD_STATE;
  }

  /** Uses the progress of the WAL from now on. */
  follow(source: DurableSource): void {
    this.#source = source;
  }
}

/** What all groups share while their store is open. */
export interface OpenStoreDependencies extends StoreDependencies {
  readonly point: DurableProgress;
  /** Called when the WAL has synced another batch. */
  onDurable: (batch: number) => void;
  /** Reports the first error, once; the store cannot be used afterwards. */
  readonly fail: (error: unknown) => void;
  /** The failure was fatal, not the end of a wait for space at a stop. */
  isBroken: boolean;
  /** Called when damage of a group was found, so that a checkpoint stores it. */
  onDamaged: () => void;
  /** Called periodically while the disk is low. */
  onLowDisk: () => void;
}

/** Creates what all groups share. */
export function createStoreDependencies(options: LogStoreOptions): OpenStoreDependencies {
  const settings = logStoreSettings(options);
  const { fileSystem, clock, logger } = settings;
  const point = new DurableProgress();
  let identityCounter = 0;
  const fail = (error: unknown): void => {
    if (deps.hasFailed) return;
    deps.hasFailed = true;
    // A stop interrupted a checkpoint that waited for disk space. That is not fatal: the WAL still
    // has every change.
    if (isRefusedAtStop(error)) return;
    deps.isBroken = true;
    logger.error({ error }, "storage failed; the process must exit");
    settings.onFatal(isError(error) ? error : new Error(String(error)));
  };
  const deps: OpenStoreDependencies = {
    settings,
    budget: new TailBudget(settings.tailCacheBytes),
    durable: point,
    point,
    onDurable: () => {},
    onDamaged: () => {},
    onLowDisk: () => {},
    onHoles: () => {},
    flushSoon: () => {},
    checkpoint: () => Promise.resolve(),
    handleDamage: (group, reason) => {
      logger.error({ group, reason }, "damaged replica: it no longer votes, leads or acknowledges");
      deps.onDamaged();
      settings.onDamaged(group, reason);
    },
    fail,
    hasFailed: false,
    isBroken: false,
    isClosed: false,
    resources: {
      fileSystem,
      clock,
      handles: new HandleCache(fileSystem, settings.openFilesMax, fail),
      indexes: new IndexCache(settings.indexCacheBytes, clock),
      pieceBuilder: new PieceBuilder(settings),
      readSemaphore: new Semaphore(COLD_READS_MAX),
      lookupSemaphore: createLookupSemaphore(fileSystem),
      copyReadSemaphore: new Semaphore(COPY_READS_MAX),
      buffers: new BufferPool(BUFFERS_KEPT_MAX),
      compress: settings.compress,
      indexIntervalBytes: indexInterval(settings.indexIntervalBytes),
      indexLagBytes: settings.indexLagBytes,
      nextIdentity: () => {
        identityCounter = (identityCounter + 1) % IDENTITY_COUNTER_MAX;
        return clock.wallMs() * IDENTITY_COUNTER_MAX + identityCounter;
      },
    },
  };
  return deps;
}
