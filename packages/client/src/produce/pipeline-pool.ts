import type { Timer } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { SendSettings } from "./producer-options.ts";
import { type PipelineOwner, SendPipeline } from "./send-pipeline.ts";

/** This many pipelines stay open however long they are idle. */
export const PIPELINES_KEPT = 16;
/** Further ones are closed when they have not been used between two sweeps. */
export const PIPELINE_SWEEP_MS = 15_000;
/** Closing the client reports one failure, so a few producers with one are enough. */
const FAILED_OWNERS_MAX = 100;

interface Entry {
  readonly pipeline: SendPipeline;
  /** Equal for pipelines with equal settings. */
  readonly key: string;
  isListed: boolean;
  wasUsed: boolean;
}

const BY_CLUSTER = new WeakMap<Cluster, PipelinePool>();

/**
 * The pipelines of a client's producers. A producer that needs one takes over an idle one with the
 * same settings. So a program that makes a producer for each request needs only as many buffers,
 * streams and producer ids as it has requests at one time.
 */
export class PipelinePool {
  readonly #cluster: Cluster;
  readonly #entries = new Set<Entry>();
  /**
   * Pipelines that may be idle, by key, the latest last. One that is used again stays listed until
   * `take` finds it busy, so that a producer's sends never touch these lists.
   */
  readonly #listed = new Map<string, Entry[]>();
  /** Keeps producers in memory whose failure is not reported yet, even if they were dropped. */
  readonly #failed = new Set<PipelineOwner>();
  #timer: Timer | undefined;

  static of(cluster: Cluster): PipelinePool {
    return BY_CLUSTER.getOrInsertComputed(cluster, () => new PipelinePool(cluster));
  }

  private constructor(cluster: Cluster) {
    this.#cluster = cluster;
    cluster.scope.onClose(() => this.#timer?.cancel());
  }

  get size(): number {
    return this.#entries.size;
  }

  /** An idle pipeline with these settings, or a new one. */
  take(settings: SendSettings): SendPipeline {
    const key = Object.values(settings).join();
    const entry = this.#takeIdle(key) ?? this.#create(key, settings);
    // The pipeline stays idle if its first record is refused.
    this.#list(entry);
    return entry.pipeline;
  }

  noteFailure(owner: PipelineOwner): void {
    if (this.#failed.size < FAILED_OWNERS_MAX) this.#failed.add(owner);
  }

  noteReported(owner: PipelineOwner): void {
    this.#failed.delete(owner);
  }

  #takeIdle(key: string): Entry | undefined {
    const listed = this.#listed.get(key) ?? [];
    for (let entry = listed.pop(); entry !== undefined; entry = listed.pop()) {
      entry.isListed = false;
      if (entry.pipeline.isIdle && !entry.pipeline.isClosed) return entry;
    }
    return undefined;
  }

  #create(key: string, settings: SendSettings): Entry {
    const onIdle = (): void => this.#list(entry);
    const parent = this.#cluster.scope;
    const pipeline = new SendPipeline(this.#cluster, { settings, parent, onIdle });
    const entry: Entry = { pipeline, key, isListed: false, wasUsed: true };
    this.#entries.add(entry);
    this.#scheduleSweep();
    return entry;
  }

  #list(entry: Entry): void {
    entry.wasUsed = true;
    if (entry.isListed) return;
    entry.isListed = true;
    this.#listed.getOrInsert(entry.key, []).push(entry);
  }

  #scheduleSweep(): void {
    if (this.#entries.size <= PIPELINES_KEPT) return;
    const { backgroundTimers } = this.#cluster.environment;
    this.#timer ??= backgroundTimers?.after(PIPELINE_SWEEP_MS, () => this.#sweep());
  }

  #sweep(): void {
    this.#timer = undefined;
    for (const entry of this.#entries) {
      const { pipeline, wasUsed } = entry;
      if (!wasUsed && pipeline.isIdle && this.#entries.size > PIPELINES_KEPT) pipeline.close();
      if (pipeline.isClosed) this.#entries.delete(entry);
      entry.wasUsed = false;
    }
    for (const [key, listed] of this.#listed) {
      const open = listed.filter(({ pipeline }) => !pipeline.isClosed);
      if (open.length > 0) this.#listed.set(key, open);
      else this.#listed.delete(key);
    }
    this.#scheduleSweep();
  }
}
