import { brokerId, CodedError, decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { allGroups, brokersOf, Machines, type PlacedGroup } from "@stratalog/metadata";
import { BatchBuilder, decodeBatch } from "@stratalog/record-batch";
import { ANONYMOUS } from "@stratalog/services";
import { CALL, ChangingCluster } from "../../test/kit/simulation/changing-cluster.ts";
import type { Partition } from "../../test/kit/simulation/simulated-cluster.ts";

export const BROKERS_PER_MACHINE = 2;
const SEED_COUNT = 3;
const PARTITIONS_PER_TOPIC = 100;
const RETRY_MS = 100;
const SETTINGS = ["wal.file.bytes=1048576", "leader.rebalance.delay.ms=5000"];

/** Simulated brokers that share machines. One more machine can join. */
export class LargeCluster extends ChangingCluster {
  /** The acknowledged values of each partition, by its name. */
  readonly #acknowledged = new Map<string, string[]>();
  readonly #brokerCount: number;

  constructor(seed: number, brokerCount: number) {
    const joiners = brokerCount - SEED_COUNT + BROKERS_PER_MACHINE;
    super({ seed, founders: SEED_COUNT, joiners, settings: SETTINGS, world: "closed" });
    this.#brokerCount = brokerCount;
    for (const broker of this.machines) {
      broker.hasTinyFiles = false;
      broker.settings = [...broker.settings, `machine=m${this.#machineOf(broker.id)}`];
    }
  }

  get partitions(): readonly PlacedGroup[] {
    return allGroups(this.image).filter(({ topic }) => topic?.kind === "clients");
  }

  /** All brokers on the machine of this one. */
  neighbours(broker: number): readonly number[] {
    const ids = this.machines.map(({ id }) => id);
    return ids.filter((id) => this.#machineOf(id) === this.#machineOf(broker));
  }

  async createPartitions(count: number): Promise<void> {
    for (let created = 0; created < count; created += PARTITIONS_PER_TOPIC) {
      const partitionCount = Math.min(PARTITIONS_PER_TOPIC, count - created);
      const topic = { name: `from-${created}`, partitionCount, config: {}, isDryRun: false };
      await this.settled(this.services.topics.create(topic, CALL));
    }
  }

  /** Stores a record in each of the partitions at once. */
  async write(partitions: readonly PlacedGroup[], value: string): Promise<void> {
    const writes = partitions.map(async (placed) => {
      await this.#atLeader(placed, (leader) => {
        const builder = new BatchBuilder();
        builder.append({ key: null, value: encodeUtf8(value), timestampMs: this.kernel.wallMs() });
        return leader.produce({ batch: builder.build(), acks: "all", timeoutMs: CALL.timeoutMs });
      });
      this.#acknowledged.set(placed.name, [...(this.#acknowledged.get(placed.name) ?? []), value]);
    });
    await this.settled(Promise.all(writes));
  }

  /** Throws unless each leader has exactly the acknowledged records. */
  async checkRecords(): Promise<void> {
    const reads = this.partitions.map(async (placed) => {
      const values = await this.#atLeader(placed, valuesOf);
      const expected = this.#acknowledged.get(placed.name) ?? [];
      if (values.join() !== expected.join()) throw new Error(`${placed.name} has ${values.join()}`);
    });
    await this.settled(Promise.all(reads));
  }

  /** Throws when a group has two replicas on one machine. */
  checkMachines(): void {
    const [risk] = new Machines(this.image).risks(allGroups(this.image));
    if (risk !== undefined) throw new Error(`${risk.names.join()} depend on ${risk.machine}`);
  }

  /** Waits until no partition has a fault, for which `faultOf` has a text. */
  whole(faultOf: (placed: PlacedGroup) => string | false): Promise<void> {
    return this.reach(() => {
      const placed = this.partitions.find((each) => faultOf(each) !== false);
      return placed === undefined ? [] : [`${placed.name} ${faultOf(placed)}`];
    });
  }

  replicaCountOf(broker: number): number {
    const id = brokerId(broker);
    return this.partitions.filter(({ set }) => brokersOf(set.replicas).includes(id)).length;
  }

  leaderOf({ topic, address, set }: PlacedGroup): Partition | undefined {
    if (topic === undefined || address.type !== "partition") return undefined;
    const place = { topic: topic.name, partition: address.partition };
    for (const id of brokersOf(set.replicas)) {
      const { isReady, services } = this.machine(id);
      try {
        const replica = isReady ? services?.finder.find(place, "fetch", ANONYMOUS) : undefined;
        if (replica?.isLeader === true) return replica;
      } catch (error) {
        // The replica is not open yet.
        if (!CodedError.is(error)) throw error;
      }
    }
    return undefined;
  }

  /** Consecutive brokers, and so the seeds, are on different machines. */
  #machineOf(broker: number): number {
    const machineCount = this.#brokerCount / BROKERS_PER_MACHINE;
    return broker > this.#brokerCount ? machineCount : (broker - 1) % machineCount;
  }

  /** Repeats a call until a leader takes it, as a client does. `settled` bounds the wait. */
  async #atLeader<T>(placed: PlacedGroup, call: (leader: Partition) => Promise<T>): Promise<T> {
    for (;;) {
      const leader = this.leaderOf(placed);
      try {
        if (leader !== undefined) return await call(leader);
      } catch (error) {
        if (!CodedError.is(error) || !error.retriable) throw error;
      }
      await new Promise<void>((resolve) => this.kernel.schedule(RETRY_MS, resolve));
    }
  }
}

/** The values of a partition, each once: a repeated write has no producer id, and may double one. */
async function valuesOf(leader: Partition): Promise<readonly string[]> {
  const values = new Set<string>();
  for (let offset = leader.logStartOffset; offset < leader.highWatermark;) {
    const got = await leader.fetch({ offset, maxBytes: 65_536, minBytes: 1, maxWaitMs: 0 });
    for (const { value } of got.batches.flatMap((batch) => [...decodeBatch(batch)])) {
      if (value !== null) values.add(decodeUtf8(value));
    }
    offset = got.nextOffset;
  }
  return [...values];
}
