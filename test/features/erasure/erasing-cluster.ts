import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { connect, type Stratalog, type WrittenErasure } from "@stratalog/client";
import type { ObjectStore } from "@stratalog/object-store";
import { expect } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { configuredStore } from "../../kit/outside/configured-store.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { findInFiles, findInObjects } from "./find-text.ts";

type Settings = Readonly<Record<string, string>>;

export const QUICK = { "erasure.ms": "2000" };
/** No pass begins during a test, until the topic gets the deadline `QUICK`. */
export const LATE = { "erasure.ms": "86400000", "remote.upload.interval.ms": "1000" };
/** An erasure takes several checks of the cleaner, and every search reads the whole WAL. */
const SETTINGS = { "log.cleaner.backoff.ms": 250, "wal.file.bytes": 1024 * 1024 };
/** A check may search every file and object, so it runs less often than others. */
const WAIT = { pollMs: 500 };

/** Broker processes with an archive, whose files and objects a test can search. */
export class ErasingCluster implements AsyncDisposable {
  readonly processes: ProcessCluster;
  readonly log: Stratalog;
  readonly store: ObjectStore;
  readonly storeSettings: Settings;
  readonly #folder: string | undefined;

  private constructor(processes: ProcessCluster, storeSettings: Settings, folder?: string) {
    this.processes = processes;
    this.log = connect({ brokers: processes.addresses });
    this.store = configuredStore(storeSettings);
    this.storeSettings = storeSettings;
    this.#folder = folder;
  }

  /** Without `store`, the archive is a new directory. `prepare` runs before the brokers start. */
  static async start(
    brokers: 1 | 3,
    store?: Settings,
    prepare?: (processes: ProcessCluster) => Promise<void>,
  ): Promise<ErasingCluster> {
    const folder = store ? undefined : await mkdtemp(join(tmpdir(), "stratalog-erasure-"));
    const storeSettings = store ?? { "remote.storage.url": pathToFileURL(folder ?? "").href };
    const settings = { ...SETTINGS, ...storeSettings, "groups.topic.num.partitions": 1 };
    const processes = await ProcessCluster.create({ brokers, settings });
    const cluster = new ErasingCluster(processes, storeSettings, folder);
    try {
      await prepare?.(processes);
      await processes.startAll();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  async createTopic(name: string, config: Settings = QUICK, replicationFactor?: number) {
    await this.log.admin().createTopic({
      name,
      partitions: 1,
      ...(replicationFactor !== undefined && { replicationFactor }),
      keyIndex: true,
      tieredStorage: true,
      config,
    });
  }

  dataDirectory(brokerId: number): string {
    return join(this.processes.broker(brokerId).plan.directory, "data");
  }

  /**
   * The places that have a text, each once: "broker 1", and "archive" for the store. With
   * `isCompressed`, only a file or an object counts in which a plain search misses it.
   */
  async placesOf(text: string, { isCompressed = false } = {}): Promise<readonly string[]> {
    const searches = [
      ...this.processes.brokers.map(({ plan }) => ({
        name: `broker ${plan.id}`,
        found: findInFiles(plan.directory, [text]),
      })),
      { name: "archive", found: findInObjects(this.store, [text]) },
    ];
    const all = await Promise.all(searches.map(({ found }) => found));
    return searches
      .filter((_, at) => all[at]?.some((one) => one.isCompressed || !isCompressed))
      .map(({ name }) => name);
  }

  /** Waits until so many places have a text. */
  async spread(text: string, count: number, options = {}): Promise<void> {
    const places = () => this.placesOf(text, options);
    await eventually(
      async () => `${count} places with ${text}, and not only ${String(await places())}`,
      async () => (await places()).length === count,
      WAIT,
    );
  }

  /** Waits until `isErased` is true, and then searches at once. */
  async expectErased(written: WrittenErasure, texts: readonly string[]): Promise<void> {
    await this.waitFor(written, "the erasure", (waits) => waits.length === 0);
    const files = findInFiles(this.processes.directory, texts);
    expect((await Promise.all([files, findInObjects(this.store, texts)])).flat()).toEqual([]);
  }

  /** Waits until the messages of `waitsFor` pass a test. */
  async waitFor(written: WrittenErasure, what: string, holds: (waits: string[]) => boolean) {
    let waits: string[] = [];
    const check = async (): Promise<boolean> => {
      const { isErased, waitsFor } = await this.log.admin().describeErasure(written);
      waits = waitsFor.map(({ kind, message }) => `${kind}: ${message}`);
      expect(isErased).toBe(waits.length === 0);
      return holds(waits);
    };
    await eventually(() => `${what}; it waits for ${waits.join("; ")}`, check, WAIT);
  }

  async archived(topic: string): Promise<void> {
    const isDone = async (): Promise<boolean> => {
      const [one] = await this.log.admin().describeTopicArchive(topic);
      return one?.pendingBytes === 0;
    };
    await eventually(`the upload of ${topic}`, isDone, WAIT);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.log.close();
    await this.processes[Symbol.asyncDispose]();
    await this.store.close();
    if (this.#folder !== undefined) await rm(this.#folder, { recursive: true, force: true });
  }
}
