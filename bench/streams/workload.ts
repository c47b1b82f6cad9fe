import { partitionOfKey } from "@stratalog/client";
import { percentilesOf } from "../canonical/task.ts";
import type { Measured } from "../kafka/workload.ts";
import { warmUpServers } from "../sides/warm-up-servers.ts";
import { EVENTS_PER_KEY, type EventStore, eventOf, keyOf, PARTITIONS } from "./event-store.ts";
import { dropPages } from "./page-cache.ts";
import { memoryBytesOf, metered } from "./process-usage.ts";

const MIB = 1024 * 1024;
const LOAD_CALL_EVENTS = 10_000;
const LOAD_CALLS_OPEN = 8;
/** An entity's first command reads its history, and hundreds at once could time out on a slow machine. */
const FIRST_COMMANDS_OPEN = 32;
/** Smaller files are dropped once, and not before each round of reads. */
const DROPPED_FILE_KIB = 16;
/** A prime: steps of it visit every entity before any comes again. */
const STRIDE = 7_919;

/** Appended entities are numbered from here, apart from the imported ones. */
const FIRST_APPENDED = 2 ** 30;

/** Whether an entity's events were stored in large batches, or one append at a time. */
export type Origin = "imported" | "appended";

/** The name of the median time of a cold read. */
export function coldReadFigure(origin: Origin): string {
  return `cold read of ${origin} events p50, ms`;
}

/** How many writers write for how long. */
interface Round {
  readonly writerCount: number;
  readonly seconds: number;
}

/** The same entities and phases for every system. */
export class Workload {
  readonly #store: EventStore;
  readonly #scale: number;
  /** Of each entity that is loaded. */
  readonly #revisions: number[] = [];
  /** The events of each entity beyond those that were loaded. */
  readonly #addedCounts: number[] = [];
  #appendedCount = 0;
  #pickCount = 0;

  /** `scale` multiplies the times of the warm-ups. */
  constructor(store: EventStore, scale = 1) {
    this.#store = store;
    this.#scale = scale;
  }

  /** Adds entities up to a number, version by version, so the events of each lie far apart. */
  async load(keyCount: number): Promise<Measured> {
    const store = this.#store;
    const first = this.#revisions.length;
    while (this.#revisions.length < keyCount) {
      this.#revisions.push(-1);
      this.#addedCounts.push(0);
    }
    const startMs = performance.now();
    for (let version = 0; version < EVENTS_PER_KEY; version++) {
      let next = first;
      await concurrently(LOAD_CALLS_OPEN, async () => {
        while (next < keyCount) {
          const from = next;
          next = Math.min(keyCount, from + LOAD_CALL_EVENTS);
          const events = Array.from({ length: next - from }, (_, n) => eventOf(from + n, version));
          const revisions = await store.load(events);
          for (const [n, revision] of revisions.entries()) this.#revisions[from + n] = revision;
        }
      });
    }
    const seconds = (performance.now() - startMs) / 1_000;
    await store.settle();
    return {
      "load, events/s": ((keyCount - first) * EVENTS_PER_KEY) / seconds,
      "servers' memory after the load, MiB": (await memoryBytesOf(store.pids)) / MIB,
    };
  }

  /** Adds entities that only `readCold` uses, version by version, with one append for each event. */
  async appendEntities(entityCount: number, writerCount: number): Promise<void> {
    const revisions = Array.from({ length: entityCount }, () => -1);
    for (let version = 0; version < EVENTS_PER_KEY; version++) {
      const entities = revisions.entries();
      await concurrently(writerCount, async () => {
        for (const [at, expected] of entities) {
          revisions[at] = await this.#store.append(eventOf(FIRST_APPENDED + at, version), expected);
        }
      });
    }
    this.#appendedCount = entityCount;
    await this.#store.settle();
  }

  /** Restarts the servers, and reads one key at a time. It must come before `append` and `command`. */
  async readCold(origin: Origin, roundCount: number): Promise<Measured> {
    const store = this.#store;
    await store.restart();
    // The same few keys open the connections and have the code compiled, and warm little else.
    const warmKeys = this.#keyOfEachPartition(origin);
    await warmUpServers(store, this.#scale, () => this.#timeReads(warmKeys));
    const timesMs: number[] = [];
    let [serversUs, readBytes, isDropped] = [0, 0, true];
    for (let round = 0; round < roundCount; round++) {
      isDropped &&= await dropPages(store.directory, round === 0 ? 0 : DROPPED_FILE_KIB);
      const keys = this.#keyOfEachPartition(origin);
      const used = await metered(store.pids, () => this.#timeReads(keys));
      timesMs.push(...used.result);
      serversUs += used.serversUs;
      readBytes += used.readBytes;
    }
    const isCold = isDropped && readBytes > 0;
    if (!isCold) console.log(`${store.title}: the page cache could not be dropped; reads are warm`);
    const read = `${isCold ? "cold" : "warm"} read of ${origin} events`;
    const { p50, p99, count } = percentilesOf(timesMs);
    return {
      [`${read} p50, ms`]: p50,
      [`${read} p99, ms`]: p99,
      [`${read}, KiB from the disk`]: readBytes / count / 1024,
      [`${read}, servers' CPU µs`]: serversUs / count,
      "servers' memory after the reads, MiB": (await memoryBytesOf(store.pids)) / MIB,
      "index of one copy, MiB": (await store.indexBytes()) / MIB,
    };
  }

  /** Each writer appends one event at a time, always to another entity, at its known revision. */
  async append(round: Round): Promise<Measured> {
    const names = { rate: "conditional appends/s", call: "append" };
    return await this.#write({ ...round, ...names }, async (entity) => {
      const expected = this.#revisions[entity] ?? -1;
      this.#revisions[entity] = await this.#store.append(eventOf(entity, EVENTS_PER_KEY), expected);
    });
  }

  /** Each writer runs one command at a time, on the first `entityCount` entities in turn. No append may follow. */
  async command(round: Round, entityCount: number): Promise<Measured> {
    const names = { rate: "commands/s", call: "command" };
    return await this.#write({ ...round, ...names, entityCount }, (entity) =>
      this.#command(entity),
    );
  }

  /** Makes entities recently used, with one command on each. */
  async use(entityCount: number): Promise<void> {
    let next = 0;
    await concurrently(FIRST_COMMANDS_OPEN, async () => {
      while (next < entityCount) {
        const entity = next++;
        await this.#command(entity);
        this.#noteEvent(entity);
      }
    });
  }

  #command(entity: number): Promise<void> {
    const expected = EVENTS_PER_KEY + (this.#addedCounts[entity] ?? 0);
    return this.#store.command(keyOf(entity), ({ count }) => {
      if (count !== expected)
        throw new Error(`${keyOf(entity)} has ${count} of ${expected} events`);
      return eventOf(entity, count).value;
    });
  }

  #noteEvent(entity: number): void {
    this.#addedCounts[entity] = (this.#addedCounts[entity] ?? 0) + 1;
  }

  async #write(
    round: Round & { readonly rate: string; readonly call: string; readonly entityCount?: number },
    writeTo: (entity: number) => Promise<void>,
  ): Promise<Measured> {
    const { writerCount, seconds, rate, call, entityCount } = round;
    const timesMs: number[] = [];
    const busy = new Set<number>();
    const write = async (startMs: number): Promise<void> => {
      while (performance.now() < startMs + seconds * 1_000) {
        const entity = this.#nextEntity(entityCount);
        if (busy.has(entity)) continue;
        busy.add(entity);
        const calledMs = performance.now();
        await writeTo(entity);
        this.#noteEvent(entity);
        timesMs.push(performance.now() - calledMs);
        busy.delete(entity);
      }
    };
    const used = await metered(this.#store.pids, async () => {
      const startMs = performance.now();
      await concurrently(writerCount, () => write(startMs));
      return (performance.now() - startMs) / 1_000;
    });
    const { p50, p99, count } = percentilesOf(timesMs);
    return {
      [rate]: count / used.result,
      [`${call} p50, ms`]: p50,
      [`${call} p99, ms`]: p99,
      [`${call}, servers' CPU µs`]: used.serversUs / count,
      [`${call}, client's CPU µs`]: used.clientUs / count,
    };
  }

  async #timeReads(keys: readonly string[]): Promise<readonly number[]> {
    const timesMs = [];
    for (const key of keys) {
      const startMs = performance.now();
      const events = await this.#store.read(key);
      timesMs.push(performance.now() - startMs);
      const isWhole = events.length === EVENTS_PER_KEY && events.every((e, n) => e.version === n);
      if (!isWhole) throw new Error(`${key} has the events ${JSON.stringify(events)}`);
    }
    return timesMs;
  }

  /** Their reads share no file of Stratalog, so none warms the cache for another. */
  #keyOfEachPartition(origin: Origin): readonly string[] {
    const keys = new Map<number, string>();
    while (keys.size < PARTITIONS) {
      const isImported = origin === "imported";
      const key = keyOf(
        isImported ? this.#nextEntity() : FIRST_APPENDED + this.#nextEntity(this.#appendedCount),
      );
      keys.set(partitionOfKey(Buffer.from(key), PARTITIONS), key);
    }
    return [...keys.values()];
  }

  #nextEntity(count = this.#revisions.length): number {
    return (this.#pickCount++ * STRIDE) % count;
  }
}

async function concurrently(count: number, caller: () => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: count }, caller));
}
