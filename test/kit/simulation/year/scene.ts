import { present } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { type Dice, must } from "@stratalog/simulator";
import { ClientNetwork } from "../runner/client-network.ts";
import { ClientProcess } from "../runner/client-process.ts";
import { Ending } from "../runner/ending.ts";
import type { World } from "../runner/world.ts";
import { describeSent, type Sent, TopicModel } from "./topic-model.ts";

const AWAKE_MS = 100;

/** Why a record that a reader needs is gone. */
export type Loss = "deleted record" | "expired tombstone";

/** What the service, its operator and the other applications share during a year. */
export class Scene {
  readonly world: World;
  readonly network: ClientNetwork;
  readonly ending: Ending;
  /** The product draws nothing from these, so a seed keeps its events when the product changes. */
  readonly dice: Dice;
  /** The client of the operator, the other applications and the checks. */
  readonly log: Stratalog;
  readonly topics = new Map<string, TopicModel>();
  /** The values of the jobs that were added to the queue. */
  readonly jobs: number[] = [];

  constructor(world: World) {
    this.world = world;
    this.network = new ClientNetwork(world);
    this.ending = new Ending(world, () => {
      for (const { id, failure } of world.cluster.machines)
        must(failure === undefined, `broker ${id} ended: ${failure}`);
    });
    this.dice = world.dice.fork("year");
    this.log = this.process("operator").sdk();
  }

  process(name: string): ClientProcess {
    return new ClientProcess(this.world, this.network, name);
  }

  topic(name: string): TopicModel {
    return present(this.topics.get(name), `topic ${name}`);
  }

  addTopic(name: string): TopicModel {
    return this.topics.getOrInsertComputed(name, () => new TopicModel(name));
  }

  /** Skips time, and then lets each process do what has become due. Idle time is not simulated. */
  async skip(durationMs: number): Promise<void> {
    this.world.kernel.skip(durationMs);
    await this.world.cluster.pass(AWAKE_MS);
  }

  /** Counts something that has happened, and notes it for the report of a failure. */
  count(name: string, details = ""): void {
    this.world.coverage.add(name);
    this.world.cluster.note(`${name} ${details}`);
  }

  /** Whether a record lies before the start of its log. Throws if the model forbids that. */
  isDeleted(record: Sent): boolean {
    if (record.offset >= this.ending.logStart(record)) return false;
    const isAllowed = this.topic(record.topic).mayBeDeleted(record, this.world.nowMs);
    must(isAllowed, `${describeSent(record)} was deleted early`);
    return true;
  }

  /** Which of a topic's records are lost. Throws if one is missing against the model. */
  async losses(topic: TopicModel): Promise<ReadonlyMap<Sent, Loss>> {
    const stored = new Set<string>();
    for await (const { partition, position } of this.log.replay({ topic: topic.name }))
      stored.add(`${partition}@${position}`);
    const losses = new Map<Sent, Loss>();
    for (const record of topic.sent) {
      if (this.isDeleted(record)) losses.set(record, "deleted record");
      else if (stored.has(`${record.partition}@${record.offset}`)) continue;
      else if (topic.mayHaveExpired(record, this.world.nowMs))
        losses.set(record, "expired tombstone");
      else must(topic.isReplaced(record), `${describeSent(record)} is missing`);
    }
    return losses;
  }
}
