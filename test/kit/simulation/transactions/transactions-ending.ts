import { CodedError, decodeUtf8 } from "@stratalog/base";
import { decodeBatch } from "@stratalog/record-batch";
import { checkHistory, must } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { type Ending, PATIENCE_MS } from "../runner/ending.ts";
import type { Simulation } from "../runner/simulation.ts";
import { nameOf, type Place, type World } from "../runner/world.ts";
import { PIPELINE } from "./readers.ts";

/** The features that a run uses. Each has only some, which keeps it short. */
export interface Shape {
  /** Retention and an operator delete records of `events`. */
  readonly trims: boolean;
  /** `transform` copies `events` to `derived`. */
  readonly hasPipeline?: boolean;
  /** A queue hands `events` out. */
  readonly hasQueue?: boolean;
  /** Transactions also write to the compacted topic `table`. */
  readonly compacts?: boolean;
}

type Found = Place & { readonly offset: number; readonly value: string };

/** Writes the last lines of a history of transactions, and judges it. */
export class TransactionsEnding {
  readonly #world: World;
  readonly #ending: Ending;
  readonly #shape: Shape;

  constructor({ world, ending }: Simulation, shape: Shape) {
    this.#world = world;
    this.#ending = ending;
    this.#shape = shape;
  }

  /** Nothing stays open, and all that was committed reaches the reader, the worker and the pipeline. */
  async finish(groups: readonly string[]): Promise<void> {
    const shape = this.#shape;
    await this.#ending.reach(() => this.#unsettled());
    if (shape.hasPipeline) {
      await this.#ending.reach(async () => {
        const [inputs, outputs] = [await this.#read("events"), await this.#read("derived")];
        const text = `the pipeline has ${outputs.length} of ${inputs.length} outputs`;
        return outputs.length < inputs.length ? [text] : await this.#unsettled();
      });
      this.#world.record({ type: "pipeline", from: "events", to: "derived", group: PIPELINE });
    }
    let stored: readonly Found[] = [];
    await this.#ending.reach(async () => {
      stored = (await Promise.all([...this.#world.topics.keys()].map(this.#read))).flat();
      return this.#unread(stored);
    });
    for (const found of stored) this.#world.record({ type: "stored", ...found });
    for (const group of groups) await this.#ending.reach(() => this.#recordPositions(group));
    this.#compareRanges();
    if (this.#world.dice.oneIn(3)) await this.#readAtOtherLeaders(stored);
    for (const place of this.#world.places()) {
      const offset = this.#ending.logStart(place);
      this.#world.record({ type: "trimmed", ...place, offset });
      this.#world.coverage.add("log start moved", Math.sign(offset));
      must(offset === 0 || shape.trims, `${nameOf(place)} begins at ${offset}`);
    }
    judgeHistory(this.#world);
  }

  async #unsettled(): Promise<readonly string[]> {
    const { cluster } = this.#world;
    const problems = this.#ending.unstable();
    if (problems.length > 0) return problems;
    for (const { id } of cluster.serving) {
      for (const one of await this.#ending.services(id).transactions.list(CALL)) {
        if (one.phase !== "idle") problems.push(`${one.transactionalId} is ${one.phase}`);
      }
    }
    return problems;
  }

  /** The committed records of a topic, as its leaders serve them. */
  readonly #read = async (topic: string): Promise<readonly Found[]> => {
    const found: Found[] = [];
    for (const place of this.#world.places(topic)) {
      const leader = this.#ending.replicas(place).find(({ isLeader }) => isLeader);
      if (leader === undefined) throw new CodedError("LEADER_NOT_AVAILABLE", nameOf(place));
      for (let offset = leader.logStartOffset; offset < leader.stableOffset;) {
        const read = await leader.fetch({ offset, maxBytes: 4_000, minBytes: 1, maxWaitMs: 0 });
        must(read.nextOffset > offset, `a reader is stuck at ${nameOf(place)}@${offset}`);
        for (const record of read.batches.flatMap((batch) => [...decodeBatch(batch)])) {
          const value = decodeUtf8(record.value ?? new Uint8Array(0));
          if (record.offset >= offset) found.push({ ...place, offset: record.offset, value });
        }
        offset = read.nextOffset;
      }
    }
    return found;
  };

  #unread(stored: readonly Found[]): readonly string[] {
    const { history } = this.#world;
    const reads = history.filter((event) => event.type === "read");
    const followed = new Set(reads.flatMap((read) => (read.reader ? read.value : [])));
    const done = new Set(reads.flatMap((read) => (read.reader ? [] : read.value)));
    return stored.flatMap(({ topic, value }) => {
      if (topic !== "doomed" && !followed.has(value)) return `the reader lacks ${value}`;
      const isJob = topic === "events" && this.#shape.hasQueue;
      return isJob && !done.has(value) ? `nobody got the job ${value}` : [];
    });
  }

  /** The call fails while offsets are pending. */
  async #recordPositions(group: string): Promise<readonly string[]> {
    const id = await this.#world.cluster.services.groups.findCoordinator(group, CALL);
    const partitions = [{ topic: "events", partitions: [0, 1] }];
    const offsets = await this.#ending.services(id).groups.fetchOffsets(group, partitions, CALL);
    for (const { topic, partition, offset } of offsets) {
      this.#world.record({ type: "position", group, topic, partition, offset });
    }
    return [];
  }

  #compareRanges(): void {
    for (const place of this.#world.places("events")) {
      const start = this.#ending.logStart(place);
      const kept = this.#ending
        .replicas(place)
        .map((replica) =>
          JSON.stringify(replica.abortedRanges().filter(([, , endOffset]) => endOffset > start)),
        );
      must(new Set(kept).size === 1, `${nameOf(place)} has aborted ${kept.join(" or ")}`);
      this.#world.coverage.add("replicas compared");
    }
  }

  /** A follower's log shows only once it leads. */
  async #readAtOtherLeaders(stored: readonly Found[]): Promise<void> {
    const { cluster, dice } = this.#world;
    const topic = this.#shape.compacts ? "table" : "events";
    const place = { topic, partition: 0 };
    const brokers = cluster.brokersOf(nameOf(place));
    const chosen = dice.pick(
      brokers.filter((_, at) => !this.#ending.replicas(place)[at]?.isLeader),
    );
    for (const broker of brokers.filter((id) => id !== chosen)) {
      this.#ending.services(broker).drains.change({ broker, durationMs: PATIENCE_MS }, CALL);
    }
    await this.#ending.reach(async () => {
      const replica = this.#ending.replicas(place)[brokers.indexOf(chosen)];
      if (replica?.isLeader !== true) return [`broker ${chosen} does not lead ${nameOf(place)}`];
      const found = await this.#read(topic);
      const [reader, atMs] = ["last", this.#world.nowMs];
      for (const one of this.#world.places(topic)) {
        this.#world.record({ type: "seek", reader, ...one, offset: 0 });
      }
      for (const one of found) this.#world.record({ type: "read", reader, ...one, atMs });
      const last = stored.findLast((one) => nameOf(one) === nameOf(place));
      const isThere = found.some(({ value }) => value === last?.value);
      const isDue = last !== undefined && last.offset >= replica.logStartOffset;
      must(isThere || !isDue, `broker ${chosen} lacks ${last?.value}`);
      return [];
    });
  }
}

/** Throws if the history has an anomaly. */
function judgeHistory({ history, coverage }: World): void {
  const { anomalies, counts } = checkHistory(history);
  const found = anomalies.slice(0, 3).map(({ kind, text }) => `${kind}: ${text}`);
  must(found.length === 0, found.join("; "));
  for (const name of ["committed", "aborted", "unknown", "read"] as const) {
    coverage.add(name, counts[name]);
  }
  coverage.add("unknown and committed", counts.unknownCommitted);
  coverage.add("output of a pipeline", counts.outputs);
}
