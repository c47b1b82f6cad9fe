import type { Scene } from "./scene.ts";
import type { TopicModel } from "./topic-model.ts";
import { ACCOUNTS, INPUTS, QUEUE } from "./versions.ts";

/** Some keys are rare, so that partitions stay quiet, and deleted keys stay deleted. */
const KEYS = ["ann", "ann", "ann", "ann", "bob", "bob", "bob", "cem", "dora", "eve"];

/** The other applications, which write to the service's topics and add jobs. */
export class Traffic {
  readonly #scene: Scene;
  readonly #producer;

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#producer = scene.log.producer();
  }

  /** Sends up to `countMax` records to each topic. */
  async sendSome(countMax: number): Promise<void> {
    const { topics, dice } = this.#scene;
    for (const topic of topics.values()) {
      for (let left = dice.below(countMax + 1); left > 0; left--) await this.#send(topic);
    }
  }

  /** Gives each reader something to do, so that a right state proves that it works. */
  async sendToEveryReader(): Promise<void> {
    const { world, log, jobs } = this.#scene;
    for (const name of [...INPUTS, ACCOUNTS]) await this.#send(this.#scene.topic(name));
    const value = jobs.length;
    await world.cluster.settled(log.queue({ name: QUEUE }).add({ value }));
    jobs.push(value);
  }

  async #send(topic: TopicModel): Promise<void> {
    const { world, dice } = this.#scene;
    const [serial, key, sentMs] = [world.next(), dice.pick(KEYS), world.nowMs];
    const isTombstone = dice.oneIn(3) && topic.isCompacted;
    const record = { topic: topic.name, key, value: isTombstone ? null : serial };
    const { partition, offset } = await world.cluster.settled(this.#producer.send(record));
    const place = { topic: topic.name, partition, offset: Number(offset) };
    topic.sent.push({ ...place, serial, key, isTombstone, sentMs });
  }
}
