import { CodedError, decodeUtf8, present } from "@stratalog/base";
import { topicByName } from "@stratalog/metadata";
import type { PartitionReplica } from "@stratalog/partition";
import { decodeBatch } from "@stratalog/record-batch";
import { ANONYMOUS, type Services } from "@stratalog/services";
import { must, Violation } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { PIPELINE } from "../transactions/readers.ts";
import type { World } from "./world.ts";

interface Place {
  readonly topic: string;
  readonly partition: number;
}
type Found = Place & { readonly offset: number; readonly value: string };

/** An end state that a call from the time of the faults can still undo. */
interface Goal {
  /** Works towards the state, and says what is left. */
  advance(): Promise<readonly string[]> | readonly string[];
  /** Says what is left, and changes nothing. */
  unfinished(): readonly string[];
}

/**
 * Time without faults in which everything must have ended. A new coordinator waits a whole session
 * of 45 s for a member that died before it came back.
 */
const PATIENCE_MS = 60_000;
const LOOK_MS = 100;

/** What must hold some time after the last fault, and the last lines of the history. */
export class Ending {
  readonly #world: World;
  readonly #checkBrokers: () => void;

  constructor(world: World, checkBrokers: () => void) {
    this.#world = world;
    this.#checkBrokers = checkBrokers;
  }

  /** Lets time pass until there are no problems. A call that may pass later is one. */
  async reach(problems: () => Promise<readonly string[]> | readonly string[]): Promise<void> {
    const { cluster } = this.#world;
    const untilMs = this.#world.nowMs + PATIENCE_MS;
    for (;;) {
      this.#checkBrokers();
      const found = await cluster.settled((async () => await problems())()).catch(asProblem);
      if (found.length === 0) return;
      if (this.#world.nowMs > untilMs) throw new Violation(`after the faults ${found.join("; ")}`);
      await cluster.pass(LOOK_MS);
    }
  }

  /**
   * Reaches the goal, and then waits at most `limitMs` for `isDone`. Both begin again if the goal
   * has been undone meanwhile, for example because a late call has created a queue with old jobs.
   */
  async reachAndAwait(goal: Goal, isDone: () => boolean, limitMs: number): Promise<void> {
    do {
      await this.reach(() => goal.advance());
      await this.#world.cluster.until(isDone, limitMs);
    } while (goal.unfinished().length > 0);
  }

  /** Nothing stays open, and all that was committed reaches the reader, the worker and the pipeline. */
  async finish(groups: readonly string[]): Promise<void> {
    const { shape } = this.#world;
    await this.reach(() => this.#unsettled());
    if (shape.hasPipeline) {
      await this.reach(async () => {
        const [inputs, outputs] = [await this.#read("events"), await this.#read("derived")];
        const text = `the pipeline has ${outputs.length} of ${inputs.length} outputs`;
        return outputs.length < inputs.length ? [text] : await this.#unsettled();
      });
      this.#world.record({ type: "pipeline", from: "events", to: "derived", group: PIPELINE });
    }
    let stored: readonly Found[] = [];
    await this.reach(async () => {
      stored = (await Promise.all([...this.#world.topics.keys()].map(this.#read))).flat();
      return this.#unread(stored);
    });
    for (const found of stored) this.#world.record({ type: "stored", ...found });
    for (const group of groups) await this.reach(() => this.#recordPositions(group));
    this.#compareRanges();
    if (this.#world.dice.oneIn(3)) await this.#readAtOtherLeaders(stored);
    for (const place of this.#places()) {
      const offset = this.#logStart(place);
      this.#world.record({ type: "trimmed", ...place, offset });
      this.#world.coverage.add("log start moved", Math.sign(offset));
      must(offset === 0 || shape.trims, `${nameOf(place)} begins at ${offset}`);
    }
  }

  #places(only?: string): readonly Place[] {
    return [...this.#world.topics]
      .filter(([topic]) => topic === (only ?? topic))
      .flatMap(([topic, length]) => Array.from({ length }, (_, at) => ({ topic, partition: at })));
  }

  /** The settled replicas of a partition. Throws while one of them is not open. */
  #replicas(place: Place): readonly PartitionReplica[] {
    const { cluster } = this.#world;
    return cluster
      .brokersOf(nameOf(place))
      .map((id) => this.#services(id).finder.find(place, "fetch", ANONYMOUS) as PartitionReplica);
  }

  #services(id: number): Services {
    return present(this.#world.cluster.machine(id).services, "services");
  }

  #logStart(place: Place): number {
    return Math.max(...this.#replicas(place).map(({ logStartOffset }) => logStartOffset));
  }

  /** The partitions, of one topic or of all, that move or have records which are not stable. */
  unstable(only?: string): string[] {
    const { cluster } = this.#world;
    const problems: string[] = [];
    for (const place of this.#places(only)) {
      const set = topicByName(cluster.image, place.topic)?.partitions[place.partition];
      if (set?.wanted !== undefined) problems.push(`${nameOf(place)} still moves`);
      const replicas = this.#replicas(place);
      const end = Math.max(...replicas.map(({ logEndOffset }) => logEndOffset));
      const stable = replicas.map(({ stableOffset }) => stableOffset);
      if (stable.every((offset) => offset === end)) continue;
      problems.push(`${nameOf(place)} ends at ${end}, and is stable at ${stable.join(", ")}`);
    }
    return problems;
  }

  async #unsettled(): Promise<readonly string[]> {
    const { cluster } = this.#world;
    const problems = this.unstable();
    if (problems.length > 0) return problems;
    for (const { id } of cluster.serving) {
      for (const one of await this.#services(id).transactions.list(CALL)) {
        if (one.phase !== "idle") problems.push(`${one.transactionalId} is ${one.phase}`);
      }
    }
    return problems;
  }

  /** The committed records of a topic, as its leaders serve them. */
  readonly #read = async (topic: string): Promise<readonly Found[]> => {
    const found: Found[] = [];
    for (const place of this.#places(topic)) {
      const leader = this.#replicas(place).find(({ isLeader }) => isLeader);
      if (leader === undefined) throw new CodedError("LEADER_NOT_AVAILABLE", nameOf(place));
      for (let offset = leader.logStartOffset; offset < leader.stableOffset; ) {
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
    const { history, shape } = this.#world;
    const reads = history.filter((event) => event.type === "read");
    const followed = new Set(reads.flatMap((read) => (read.reader ? read.value : [])));
    const done = new Set(reads.flatMap((read) => (read.reader ? [] : read.value)));
    return stored.flatMap(({ topic, value }) => {
      if (topic !== "doomed" && !followed.has(value)) return `the reader lacks ${value}`;
      const isJob = topic === "events" && shape.hasQueue;
      return isJob && !done.has(value) ? `nobody got the job ${value}` : [];
    });
  }

  /** The call fails while offsets are pending. */
  async #recordPositions(group: string): Promise<readonly string[]> {
    const id = await this.#world.cluster.services.groups.findCoordinator(group, CALL);
    const partitions = [{ topic: "events", partitions: [0, 1] }];
    const offsets = await this.#services(id).groups.fetchOffsets(group, partitions, CALL);
    for (const { topic, partition, offset } of offsets) {
      this.#world.record({ type: "position", group, topic, partition, offset });
    }
    return [];
  }

  #compareRanges(): void {
    for (const place of this.#places("events")) {
      const start = this.#logStart(place);
      const kept = this.#replicas(place).map((replica) =>
        JSON.stringify(replica.abortedRanges().filter(([, , endOffset]) => endOffset > start)),
      );
      must(new Set(kept).size === 1, `${nameOf(place)} has aborted ${kept.join(" or ")}`);
      this.#world.coverage.add("replicas compared");
    }
  }

  /** A follower's log shows only once it leads. */
  async #readAtOtherLeaders(stored: readonly Found[]): Promise<void> {
    const { cluster, dice, shape } = this.#world;
    const topic = shape.compacts ? "table" : "events";
    const place = { topic, partition: 0 };
    const brokers = cluster.brokersOf(nameOf(place));
    const chosen = dice.pick(brokers.filter((_, at) => !this.#replicas(place)[at]?.isLeader));
    for (const broker of brokers.filter((id) => id !== chosen)) {
      this.#services(broker).drains.change({ broker, durationMs: PATIENCE_MS }, CALL);
    }
    await this.reach(async () => {
      const replica = this.#replicas(place)[brokers.indexOf(chosen)];
      if (replica?.isLeader !== true) return [`broker ${chosen} does not lead ${nameOf(place)}`];
      const found = await this.#read(topic);
      const [reader, atMs] = ["last", this.#world.nowMs];
      for (const one of this.#places(topic)) {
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

function nameOf({ topic, partition }: Place): string {
  return `${topic}/${partition}`;
}

function asProblem(error: unknown): readonly string[] {
  const mayPass = CodedError.is(error) && (error.retriable || error.code === "OFFSET_OUT_OF_RANGE");
  if (!mayPass) throw error;
  return [error.message];
}
