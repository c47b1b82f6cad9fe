import {
  BASE_LEVEL,
  type BrokerId,
  brokerId,
  type ClusterId,
  type FeatureLevels,
  type Logger,
  SeededRandom,
  silentLogger,
  sleep,
  type Timers,
} from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore } from "@stratalog/base/testing";
import type { BuildClaim } from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import { FakeRaftCluster, type FakeRaftGroup } from "@stratalog/state-machine/testing";
import { ControllerNode } from "../controller-node.ts";
import type { FeatureLevelMark } from "../feature-level-gate.ts";
import type { BrokerUpgrade } from "../upgrade/cluster-upgrade.ts";
import { startUpgrade } from "../upgrade/start-upgrade.ts";
import { FakeCallNetwork } from "./fake-call-network.ts";

export const CLUSTER_ID = "00000000-0000-4000-8000-0000000000c1" as ClusterId;

/** One broker of a {@link ControllerCluster}. */
export interface ControllerBroker {
  readonly id: number;
  readonly node: ControllerNode;
  readonly group: FakeRaftGroup | undefined;
  readonly store: MemoryKeyValueStore;
  readonly levelMark: SlowLevelMark;
  readonly featureLevels: FeatureLevels;
  readonly upgrade: BrokerUpgrade;
  readonly stopUpgrade: () => void;
}

/** Takes three milliseconds to mark a directory. */
class SlowLevelMark implements FeatureLevelMark {
  readonly #timers: Timers;
  featureLevel = BASE_LEVEL;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  async raiseFeatureLevel(level: number): Promise<void> {
    await sleep(this.#timers, 3);
    this.featureLevel = level;
  }
}

/**
 * Brokers of one process whose controller's elections the test decides; commits take two
 * milliseconds.
 */
export class ControllerCluster {
  readonly time = new ManualTime();
  readonly network = new FakeCallNetwork(this.time);
  readonly raft = new FakeRaftCluster(this.time, { commitMs: 2 });
  readonly fatal: Error[] = [];
  /** What the next brokers to start run at. */
  featureLevels: FeatureLevels = { min: BASE_LEVEL, max: BASE_LEVEL };
  /** How far the time of the brokers' state is ahead of the machines'. */
  aheadMs = 0;
  /** What brokers warn of. */
  readonly warnings: string[] = [];
  readonly logger: Logger = {
    ...silentLogger,
    warn: (_fields, message) => void this.warnings.push(message),
  };
  readonly #claims = new Map<BrokerId, BuildClaim>();
  readonly #voters: readonly number[];

  constructor(voters: readonly number[]) {
    this.#voters = voters;
  }

  async start(id: number, store = new MemoryKeyValueStore()): Promise<ControllerBroker> {
    const isVoter = this.#voters.includes(id);
    const { featureLevels } = this;
    this.network.bringBack(brokerId(id));
    const calls = this.network.calls(brokerId(id));
    const levelMark = new SlowLevelMark(this.time);
    const node = new ControllerNode({
      brokerId: brokerId(id),
      formation: {
        clusterId: CLUSTER_ID,
        voters: this.#voters.map(brokerId),
        featureLevel: BASE_LEVEL,
      },
      migration: { level: featureLevels.min, nowMs: () => this.wallMs() },
      voters: () => this.#voters.map(brokerId),
      peers: () => [],
      store,
      calls,
      clock: this.time,
      timers: this.time,
      random: new SeededRandom(id),
      logger: silentLogger,
      featureLevels,
      levelMark,
      liveness: { heartbeatIntervalMs: 2_000, sessionTimeoutMs: 9_000 },
      onFatal: (error) => this.fatal.push(error),
    });
    let group: FakeRaftGroup | undefined;
    if (isVoter) {
      const replica = await node.openReplica({ dropPrefix: () => {} });
      // The replica's number is its broker's: the first controllers have replica epoch 0.
      const { listener, appliedIndex } = replica;
      group = this.raft.join(id, listener as never, appliedIndex);
      replica.attach(group);
      this.raft.deliver(group);
    }
    const upgrade = await this.#openUpgrade(node, { store, calls });
    node.start();
    return { id, node, group, store, levelMark, featureLevels, ...upgrade };
  }

  async #openUpgrade(
    node: ControllerNode,
    { store, calls }: { readonly store: MemoryKeyValueStore; readonly calls: Calls },
  ): Promise<Pick<ControllerBroker, "upgrade" | "stopUpgrade">> {
    const { time } = this;
    const clock = { monotonicMs: () => time.monotonicMs(), wallMs: () => this.wallMs() };
    const { upgrade, stop } = await startUpgrade({
      node,
      store,
      calls,
      claims: () => this.#claims,
      clock,
      timers: time,
      logger: this.logger,
    });
    return { upgrade, stopUpgrade: stop };
  }

  /** The time of the brokers' state. */
  wallMs(): number {
    return this.time.wallMs() + this.aheadMs;
  }

  /** Stops a broker, and starts it on its store with another build. */
  async restart(
    broker: ControllerBroker,
    featureLevels: FeatureLevels,
    life: number,
  ): Promise<ControllerBroker> {
    await this.stop(broker);
    this.featureLevels = featureLevels;
    const restarted = await this.start(broker.id, broker.store);
    void this.register(restarted, life);
    return restarted;
  }

  async stop(broker: ControllerBroker): Promise<void> {
    broker.stopUpgrade();
    if (broker.group !== undefined) this.raft.remove(broker.group);
    await broker.node.stop();
    this.network.take(brokerId(broker.id));
  }

  elect(broker: ControllerBroker): void {
    if (broker.group === undefined) throw new Error(`broker ${broker.id} does not vote`);
    this.raft.elect(broker.group);
  }

  register(broker: ControllerBroker, life = 1, directory = broker.id): Promise<void> {
    const uuid = (number: number): string =>
      `00000000-0000-8000-8000-${String(number).padStart(12, "0")}`;
    const { featureLevels } = broker;
    const incarnation = uuid(broker.id * 1_000 + life);
    this.#claims.set(brokerId(broker.id), { incarnation, featureLevels });
    return broker.node.register({
      clusterId: CLUSTER_ID,
      brokerId: brokerId(broker.id),
      directoryId: uuid(directory) as never,
      incarnation,
      featureLevels,
      clientListeners: [{ name: "client", host: "127.0.0.1", port: 9_095 + broker.id }],
      peerAddress: { host: "127.0.0.1", port: 9_093 + broker.id },
    });
  }
}
