import { PersistentMap, present } from "@stratalog/base";
import {
  type PartitionSchedules,
  type QueueDefinition,
  type ScheduleDefinition,
  scheduleKey,
  type TopicQueues,
} from "@stratalog/queues";
import type { Dice } from "./dice.ts";
import { drawQueueOptions } from "./options/option-shape.ts";
import type { QueueShape } from "./queue-shape.ts";

interface TopicVersion extends TopicQueues {
  readonly revision: number;
  readonly schedules: readonly ScheduleDefinition[];
}

/** The controller's part: every version of a topic's queues. A broker's view never goes back. */
export class TopicHistory {
  readonly #dice: Dice;
  readonly #hasQueueOptions: boolean;
  readonly #versions: TopicVersion[];
  readonly #knownVersions = new Map<number, number>();
  readonly #created: QueueDefinition[] = [];

  constructor(dice: Dice, { removesDone, holdMaxBytes, hasQueueOptions }: QueueShape) {
    const settings = { removesDone, holdMaxBytes };
    this.#hasQueueOptions = hasQueueOptions;
    this.#dice = dice;
    this.#versions = [{ ...settings, queues: [], nextNumber: 1, schedules: [], revision: 0 }];
  }

  get newest(): TopicVersion {
    return present(this.#versions.at(-1), "topic");
  }

  viewOf(broker: number): TopicVersion {
    return present(this.#versions[this.#knownVersions.get(broker) ?? 0], "topic");
  }

  schedulesAt(broker: number): PartitionSchedules {
    const { revision, schedules } = this.viewOf(broker);
    const entries = schedules.map((each) => [scheduleKey(each), each] as const);
    return { revision, schedules: PersistentMap.of(entries) };
  }

  /** A broker gets the newest version. */
  inform(broker: number): void {
    this.#knownVersions.set(broker, this.#versions.length - 1);
  }

  named(name: string): QueueDefinition | undefined {
    return this.newest.queues.find((queue) => queue.name === name);
  }

  /** A queue as it was created, also after its deletion. Only `isPaused` ever changes. */
  definitionOf(number: number): QueueDefinition {
    return present(this.#created[number - 1], `queue ${number}`);
  }

  isDeleted(number: number): boolean {
    return !this.newest.queues.some((queue) => queue.number === number);
  }

  create(name: string): void {
    const [dice, { queues, nextNumber }] = [this.#dice, this.newest];
    const backoffMs = dice.pick([0, 40, 300]);
    const queue: QueueDefinition = {
      number: nextNumber,
      name,
      from: dice.oneIn(4) ? "latest" : "earliest",
      isOrderedByKey: dice.oneIn(2),
      holdsRecords: !dice.oneIn(4),
      isPaused: false,
      lockMs: dice.pick([300, 300, 1000, 2500]),
      attempts: dice.pick([1, 2, 3, 5]),
      backoffMs,
      backoffMaxMs: backoffMs * dice.pick([1, 4]),
      ...(this.#hasQueueOptions && drawQueueOptions(dice)),
    };
    this.#created.push(queue);
    this.#change({ queues: [...queues, queue], nextNumber: nextNumber + 1 });
  }

  delete(name: string): void {
    this.#change({
      queues: this.newest.queues.filter((queue) => queue.name !== name),
      schedules: this.newest.schedules.filter(({ queueName }) => queueName !== name),
    });
  }

  setSchedules(schedules: TopicVersion["schedules"]): void {
    this.#change({ schedules, revision: this.newest.revision + 1 });
  }

  setPaused(name: string, isPaused: boolean): void {
    const { queues } = this.newest;
    this.#change({ queues: queues.map((q) => (q.name === name ? { ...q, isPaused } : q)) });
  }

  #change(change: Partial<TopicVersion>): void {
    this.#versions.push({ ...this.newest, ...change });
  }
}
