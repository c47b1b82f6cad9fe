import {
  type BrokerId,
  CodedError,
  decodeUtf8,
  encodeUtf8,
  replicaIdentity,
} from "@stratalog/base";
import { settle } from "@stratalog/base/testing";
import { frameCodec } from "@stratalog/log-store";
import { allGroups, foundersOf, hasReplica } from "@stratalog/metadata";
import { PEER_MESSAGE } from "@stratalog/raft-host/testing";
import { decodeWireMessages } from "@stratalog/raft-host/testing";
import { BatchBuilder, decodeBatch } from "@stratalog/record-batch";
import { ANONYMOUS, type Services } from "@stratalog/services";
import { SimKernel, SimNetwork } from "@stratalog/simulator";
import { type MachineDisk, SimulatedMachine } from "./simulated-machine.ts";

/** One partition on a broker that has a replica of it. */
export type Partition = ReturnType<Services["finder"]["find"]>;

const TOPIC = "orders";
/** The partitions of the one topic. */
export const PARTITIONS: readonly number[] = [0, 1];
/** Longest simulated time in which a cluster with a majority has to have done anything at all. */
const PATIENCE_MS = 60_000;
const CALL_MS = 5_000;
const SILENT_AFTER_MS = 5;

/** Brokers of one cluster in a world of their own, with time that passes as fast as it can. */
export class SimulatedCluster {
  readonly kernel: SimKernel;
  readonly network: SimNetwork;
  readonly machines: readonly SimulatedMachine[];
  readonly founderCount: number;
  /** What damaged replicas said to others though they must be silent. */
  readonly promises: string[] = [];

  /** The first `count` machines form the cluster; the others join it when they are started. */
  constructor(seed: number, count: number, joinerCount = 0, world: "open" | "closed" = "open") {
    this.kernel = new SimKernel(seed, world);
    const network = new SimNetwork(this.kernel);
    this.network = network;
    this.founderCount = count;
    network.tap = (from, to, kind, payload) => {
      if (kind === PEER_MESSAGE.raft) this.#hear(from, to, payload);
    };
    this.machines = Array.from(
      { length: count + joinerCount },
      (_, at) => new SimulatedMachine({ id: at + 1, count, kernel: this.kernel, network }),
    );
  }

  /** Checks that a damaged replica never votes, leads or acknowledges. */
  #hear(from: BrokerId, to: BrokerId, payload: Uint8Array): void {
    const damaged = this.machines[from - 1]?.damagedGroups;
    if (damaged === undefined || damaged.size === 0) return;
    for (const { group, message } of decodeWireMessages(payload, frameCodec, { from, to })) {
      const sinceMs = damaged.get(group);
      if (message.type === "link-heartbeat" || message.type === "link-heartbeat-response") continue;
      if (sinceMs === undefined || message.type === "stopped") continue;
      if (this.#isSuccessor(group, message.from)) continue;
      // What left in the turn of the finding was on its way.
      if (this.kernel.monotonicMs() <= sinceMs + SILENT_AFTER_MS) continue;
      this.promises.push(`broker ${from} sent ${message.type} for its damaged group ${group}`);
    }
  }

  /**
   * Whether a replica came after the founders of its group, which are the ones that tests damage.
   */
  #isSuccessor(group: number, sender: number): boolean {
    const replica = replicaIdentity(sender);
    const image = this.machines[replica.brokerId - 1]?.services?.metadata.image;
    const placed = image && allGroups(image).find((each) => each.group === group);
    return placed?.set.revision !== undefined && !hasReplica(foundersOf(placed.set), replica);
  }

  boot(disks: readonly MachineDisk[]): void {
    for (const [at, machine] of this.machines.entries()) {
      const disk = disks[at];
      if (disk !== undefined) machine.boot(disk);
    }
  }

  /** Lets time pass until a condition holds; false when it does not come to hold. */
  async until(condition: () => boolean, patienceMs = PATIENCE_MS): Promise<boolean> {
    // What was begun outside of the events of the kernel goes first.
    await settle();
    return this.kernel.run(patienceMs, condition);
  }

  /** Lets time pass until a promise is settled. */
  async settled<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const watched = work.finally(() => {
      isSettled = true;
    });
    watched.catch(() => {});
    if (!(await this.until(() => isSettled))) throw new Error("nothing happens any more");
    return watched;
  }

  /** The replica that leads a partition, once one does. */
  async leader(partition: number): Promise<Partition> {
    let found: Partition | undefined;
    const isThere = await this.until(() => {
      found = this.leaderNow(partition);
      return found !== undefined;
    });
    if (!isThere || found === undefined) throw new Error(`nobody leads partition ${partition}`);
    return found;
  }

  /** The replica that leads a partition now. */
  leaderNow(partition: number): Partition | undefined {
    return this.#leaderOf(partition)?.replica;
  }

  /** Number of the broker that leads a partition now. */
  leaderId(partition: number): number | undefined {
    return this.#leaderOf(partition)?.id;
  }

  #leaderOf(partition: number): { readonly id: number; readonly replica: Partition } | undefined {
    for (const { id, services, isReady, node } of this.machines) {
      if (!isReady || node.state === "paused" || services === undefined) continue;
      try {
        const replica = services.finder.find({ topic: TOPIC, partition }, "fetch", ANONYMOUS);
        if (replica.isLeader) return { id, replica };
      } catch (error) {
        // The broker has no replica of it, or none that is open.
        if (!CodedError.is(error)) throw error;
      }
    }
    return undefined;
  }

  async createTopic(config: Readonly<Record<string, string>> = {}, name = TOPIC): Promise<void> {
    const { services } = this.machines.find(({ isReady }) => isReady) ?? this.machines[0] ?? {};
    if (services === undefined) throw new Error("no broker runs");
    const creation = {
      name,
      partitionCount: PARTITIONS.length,
      config,
      isDryRun: false,
    };
    const call = { principal: ANONYMOUS, timeoutMs: CALL_MS, signal: new AbortController().signal };
    await this.settled(services.topics.create(creation, call));
  }

  /** Tries a call at the leader until it passes, as a client does. */
  async retried<T>(partition: number, call: (leader: Partition) => Promise<T>): Promise<T> {
    for (let attempt = 0; ; attempt++) {
      try {
        return await this.settled(call(await this.leader(partition)));
      } catch (error) {
        if (!CodedError.is(error) || !error.retriable || attempt > 100) throw error;
        await this.until(() => false, 200);
      }
    }
  }

  /** Stores records on a majority, one batch each. */
  async produce(partition: number, values: readonly string[]): Promise<void> {
    for (const value of values) {
      await this.retried(partition, (leader) => {
        const builder = new BatchBuilder();
        builder.append({ key: null, value: encodeUtf8(value), timestampMs: 1_000 });
        return leader.produce({ batch: builder.build(), acks: "all", timeoutMs: CALL_MS });
      });
    }
  }

  /** All values of a partition, as its leader serves them. */
  async read(partition: number): Promise<readonly string[]> {
    return this.retried(partition, async (leader) => {
      const values: string[] = [];
      // A new leader's own high watermark may still be below records that were acknowledged.
      const { offset: end } = await leader.listOffset("latest");
      let offset = leader.logStartOffset;
      while (offset < end) {
        const request = { offset, maxBytes: 4_000, minBytes: 1, maxWaitMs: 0 };
        const { batches, nextOffset } = await leader.fetch(request);
        if (nextOffset === offset) throw new Error(`nothing at offset ${offset}`);
        for (const batch of batches) {
          for (const record of decodeBatch(batch)) {
            if (record.value !== null) values.push(decodeUtf8(record.value));
          }
        }
        offset = nextOffset;
      }
      return values;
    });
  }
}
