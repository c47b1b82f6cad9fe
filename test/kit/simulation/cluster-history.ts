import { brokerId, CodedError, present } from "@stratalog/base";
import { stayingBrokers } from "@stratalog/metadata";
import type { Services } from "@stratalog/services";
import { CALL, ChangingCluster } from "./changing-cluster.ts";
import { leftovers } from "./leftovers.ts";
import { SteadyWriter } from "./steady-writer.ts";

const MACHINES = 6;
const EPISODES = 5;
const NOW = { isDryRun: false };

/** Commands of an operator, each followed by faults while it takes effect. */
class History {
  readonly #cluster: ChangingCluster;
  #startedCount = 0;

  constructor(cluster: ChangingCluster) {
    this.#cluster = cluster;
  }

  async run(founders: number, isTrimmed: boolean): Promise<void> {
    const cluster = this.#cluster;
    this.#startedCount = founders;
    await cluster.start(...cluster.machines.slice(0, founders).map(({ id }) => id));
    await cluster.createTopic(isTrimmed ? { "retention.bytes": "8000" } : {});
    const writer = new SteadyWriter(cluster, 0, () => 50);
    const offset = { topic: "orders", partition: 0, offset: 0, metadata: "" };
    for (let episode = 0; episode < EPISODES; episode++) {
      const offsets = [{ ...offset, offset: episode }];
      await cluster.atCoordinator((groups) =>
        groups.commitOffsets({ groupId: "billing", offsets }, CALL),
      );
      await this.#pick([
        () => this.#add(),
        () => this.#add(),
        () => this.#replace(),
        () => this.#change(),
      ])();
      for (let faults = cluster.random.below(4); faults > 0; faults--) {
        if (cluster.random.below(2) === 0) await this.#change();
        await cluster.pass(cluster.random.below(1_500));
        await this.#fault();
      }
      await cluster.reach(() => this.#problems());
      const [stored] = await cluster.atCoordinator((groups) =>
        groups.fetchOffsets("billing", "all", CALL),
      );
      if (stored?.offset !== episode)
        throw new Error(`committed ${episode}, found ${stored?.offset}`);
    }
    await cluster.crashAndRestart();
    await writer.finish();
    await cluster.reach(() => this.#problems());
  }

  /** Also a member that does not serve is a problem. */
  #problems(): readonly string[] {
    const cluster = this.#cluster;
    const members = cluster.serving.length === 0 ? [] : this.#members();
    const absent = members.filter((id) => !cluster.machine(id).isReady);
    return [...absent.map((id) => `broker ${id} does not serve`), ...leftovers(cluster)];
  }

  #members(): readonly number[] {
    return stayingBrokers(this.#cluster.image).map((broker) => broker.brokerId);
  }

  #pick<T>(items: readonly T[]): T {
    return present(items[this.#cluster.random.below(items.length)], "an item");
  }

  /** Starts a broker with an empty disk, which knows one of the others. */
  async #join(id: number): Promise<void> {
    const machine = this.#cluster.machine(id);
    const seeds = this.#members()
      .filter((other) => other !== id)
      .map((seed) => `${seed}@127.0.0.1:${9_099 + seed}`);
    machine.settings = [...machine.settings, `seeds=${this.#pick(seeds)}`];
    await this.#cluster.start(id);
  }

  async #add(): Promise<void> {
    if (this.#startedCount < MACHINES) await this.#join(++this.#startedCount);
  }

  /** Loses a disk, where every group can do without one. */
  async #replace(): Promise<void> {
    const cluster = this.#cluster;
    if ([...cluster.image.topics.values()].some((topic) => topic.replicationFactor < 3)) return;
    const broker = this.#pick(this.#members());
    cluster.wipe(broker);
    await cluster.until(() => cluster.image.brokers.get(brokerId(broker))?.isFenced === true);
    await cluster.settled(
      cluster.services.repairs.replace({ broker, acceptsLoss: false, ...NOW }, CALL),
    );
    await this.#join(broker);
  }

  /** A command that the cluster may refuse. */
  async #change(): Promise<void> {
    const cluster = this.#cluster;
    if (cluster.serving.length === 0) return;
    const broker = this.#pick(this.#members());
    const [name, partition] = [this.#pick(["orders", "__groups"]), this.#pick([0, 1])];
    const brokers = [broker, ...cluster.brokersOf(`${name}/${partition}`).slice(1)];
    const replicationFactor = this.#pick([1, 2, 3, 3, 3]);
    const command = this.#pick<(repairs: Services["repairs"]) => Promise<unknown>>([
      (repairs) => repairs.decommission({ brokers: [broker], isLeaving: true, ...NOW }, CALL),
      (repairs) => repairs.alterReplicationFactor({ name, replicationFactor, ...NOW }, CALL),
      (repairs) => repairs.move({ topic: name, partition, brokers, ...NOW }, CALL),
      (repairs) => repairs.cancelMove({ topic: name, partition }, CALL),
    ]);
    // The broker that takes it may leave the cluster before it answers.
    command(cluster.services.repairs).catch((error: unknown) => {
      if (CodedError.is(error) && error.code !== "INTERNAL") cluster.note(String(error));
      else cluster.kernel.fail(error);
    });
    await cluster.pass(50);
  }

  async #fault(): Promise<void> {
    const cluster = this.#cluster;
    const running = cluster.machines.filter(({ node }) => node.state === "running");
    const { id, node } = this.#pick(running);
    const outage = (): Promise<boolean> => cluster.pass(this.#pick([100, 1_000, 4_000, 13_000]));
    const crash = async (ids: readonly number[]): Promise<void> => {
      for (const each of ids) cluster.crash(each);
      await outage();
      for (const each of ids) cluster.launch(each);
    };
    await this.#pick([
      () => crash([id]),
      () => crash(running.map((machine) => machine.id).filter(() => cluster.random.below(4) > 0)),
      async () => {
        cluster.note(`broker ${id} pauses`);
        node.pause();
        await outage();
        node.resume();
      },
      async () => {
        const others = running.filter((other) => other.id !== id && cluster.random.below(3) > 0);
        cluster.note(`broker ${id} is cut from ${others.map((other) => other.id).join(", ")}`);
        for (const other of others) cluster.network.cut(id, other.id);
        await outage();
        cluster.network.heal();
      },
    ])();
  }
}

/** Lives through the history of one seed. Throws what went wrong, with the brokers' last lines. */
export async function runClusterHistory(seed: number): Promise<void> {
  const founders = seed % 3 === 0 ? 1 : 3;
  using cluster = new ChangingCluster({ seed, founders, joiners: MACHINES - founders });
  await cluster.explained(`seed ${seed}`, new History(cluster).run(founders, seed % 2 === 0));
}
