import { CodedError } from "@stratalog/base";
import type { Admin } from "@stratalog/client";
import { topicByName } from "@stratalog/metadata";
import type { Scene } from "./scene.ts";
import { DAY_MS, type TopicModel } from "./topic-model.ts";
import { ACCOUNTS, FURTHER_TOPIC, QUEUE, TENANT_PREFIX, type Version } from "./versions.ts";

/** With these codes the brokers refuse a command that would do harm. */
const REFUSALS: readonly string[] = ["INVALID_CONFIG", "INVALID_PARTITIONS"];

/** The commands of an operator who does not know the service's code. */
export class Operator {
  readonly #scene: Scene;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** Sets what a new version's startup calls name, as its first deployment requires. */
  async prepare({ visitsRetentionMs, attempts, furtherTopics }: Version): Promise<void> {
    await this.#setRetention(this.#scene.topic("visits"), visitsRetentionMs);
    await this.#run("set attempts", (admin) => admin.alterQueue(QUEUE, { retry: { attempts } }));
    for (const name of furtherTopics) await this.#create(name);
  }

  async changeRetention(): Promise<void> {
    const { dice } = this.#scene;
    const topic = this.#scene.topic(dice.pick(["visits", "visits", "orders", ACCOUNTS]));
    await this.#setRetention(topic, dice.pick([3, 5, 14, 30, Infinity]) * DAY_MS);
  }

  async changeTombstoneRetention(): Promise<void> {
    const limitMs = this.#scene.dice.pick([1, 7, 45]) * DAY_MS;
    const topic = this.#scene.topic("prices");
    if (await this.#alter(topic, "delete.retention.ms", limitMs))
      topic.tombstoneRetention.change(limitMs, this.#scene.world.nowMs);
  }

  async changeOtherSetting(): Promise<void> {
    const [name, value] = this.#scene.dice.pick([
      ["segment.ms", DAY_MS],
      ["max.message.bytes", 100_000],
      ["max.compaction.lag.ms", 2 * DAY_MS],
      ["message.id.window.ms", 60_000],
      ["message.timestamp.type", "LogAppendTime"],
    ]);
    await this.#alter(this.#anyTopic(), name, value);
  }

  async changeQueue(): Promise<void> {
    const { dice } = this.#scene;
    const retry = { attempts: dice.pick([1, 10, 20]), backoffMs: dice.pick([1_000, 600_000]) };
    await this.#run("change the queue", (admin) => admin.alterQueue(QUEUE, { retry }));
  }

  async turnCompactionOn(): Promise<void> {
    const topic = this.#anyTopic();
    if (await this.#alter(topic, "cleanup.policy", "compact")) topic.isCompacted = true;
  }

  async addPartition(): Promise<void> {
    const { name } = this.#anyTopic();
    const count = topicByName(this.#scene.world.cluster.image, name)?.partitions.length ?? 0;
    const grow = (admin: Admin) => admin.addPartitions(name, count + 1);
    if (await this.#run(`add a partition to ${name}`, grow)) this.#scene.count("grown topic");
  }

  async createTopic(): Promise<void> {
    const { dice } = this.#scene;
    await this.#create(dice.pick([FURTHER_TOPIC, `${TENANT_PREFIX}a`, `${TENANT_PREFIX}b`]));
  }

  async deleteRecords(): Promise<void> {
    const topic = this.#scene.topic(this.#scene.dice.pick(["orders", "visits"]));
    if (topic.isCompacted) return;
    const remove = (admin: Admin) => admin.deleteRecords(topic.name, { before: "latest" });
    if (await this.#run(`delete the records of ${topic.name}`, remove))
      topic.deletedSerial = topic.sent.at(-1)?.serial ?? 0;
  }

  /** The topics that exist from the beginning are drawn more often. */
  #anyTopic(): TopicModel {
    const { topics, dice } = this.#scene;
    const names = ["orders", "orders", "visits", "visits", ...topics.keys()];
    return this.#scene.topic(dice.pick(names));
  }

  async #create(name: string): Promise<void> {
    const create = (admin: Admin) => admin.createTopic({ name, ifNotExists: true });
    if (await this.#run(`create ${name}`, create)) this.#scene.addTopic(name);
  }

  async #setRetention(topic: TopicModel, limitMs: number): Promise<void> {
    if (await this.#alter(topic, "retention.ms", limitMs === Infinity ? -1 : limitMs))
      topic.retention.change(limitMs, this.#scene.world.nowMs);
  }

  #alter(topic: TopicModel, name: string, value: string | number): Promise<boolean> {
    return this.#run(`set ${name}=${value} on ${topic.name}`, (admin) =>
      admin.alterConfig(topic.name, { set: { [name]: String(value) } }),
    );
  }

  /** Resolves with whether the brokers have accepted a command. */
  async #run(what: string, command: (admin: Admin) => Promise<unknown>): Promise<boolean> {
    const { world, log } = this.#scene;
    try {
      await world.cluster.settled(command(log.admin()));
      this.#scene.count("accepted command", what);
      return true;
    } catch (error) {
      if (!CodedError.is(error) || !REFUSALS.includes(error.code)) throw error;
      this.#scene.count("refused command", `${what}: ${error.message}`);
      return false;
    }
  }
}
