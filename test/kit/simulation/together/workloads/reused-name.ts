import { deepStrictEqual } from "node:assert/strict";
import { CodedError } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";

export const REUSED_NAME_COVERED = ["restored under its name", "restored under another name"];

/** The name of the topics, and of their queues and their group. */
const NAME = "reused";
const OTHER_NAME = "reused-old";
const WINDOW_MS = 3_600_000;
const SCHEDULED = "scheduled";
const RETRY_MS = 200;

/**
 * Deletes a topic with a group, a queue and a schedule, creates another of its name, and restores
 * the first. The second inherits nothing, and the first comes back as it was. The shared topics
 * cannot show this, because their clients would write to the second topic.
 */
export const reusedName: Workload = {
  open: (simulation) => {
    const story = new Story(simulation.process("reuser"));
    return {
      start: () => simulation.world.spawn(story.play()),
      // A new replica may be placed on the broker that stays down, so only the ending waits for this.
      check: () => simulation.ending.reach(() => story.unfinished()),
    };
  },
};

/** What clients can see of a topic. */
interface Contents {
  readonly values: readonly string[];
  readonly committed: readonly number[];
  readonly queues: readonly string[];
  readonly schedules: readonly string[];
  /** The records that no longer wait as jobs. */
  readonly endedCount: number;
}

const NOTHING: Contents = { values: [], committed: [], queues: [], schedules: [], endedCount: 0 };

class Story {
  readonly #process: ClientProcess;
  readonly #log: Stratalog;
  #problem: string | undefined = "has not begun";

  constructor(process: ClientProcess) {
    this.#process = process;
    this.#log = process.sdk();
  }

  unfinished(): readonly string[] {
    return this.#problem === undefined ? [] : [`the reuse of a name ${this.#problem}`];
  }

  async play(): Promise<void> {
    const { coverage, dice } = this.#process.world;
    const firstId = await this.#create();
    const filled = await this.#fill("first", 3);
    const queue = this.#log.queue({ name: NAME });
    await this.#step("a cancellation", () => queue.cancel({ partition: 0, offset: 0 }));
    const schedule = { name: "tick", everyMs: 1_000, value: SCHEDULED };
    await this.#step("a schedule", () => queue.schedule(schedule));
    const first = { ...filled, schedules: [schedule.name], endedCount: 1 };
    const cursor = await this.#step("a cursor", () =>
      this.#log.replay({ topic: NAME, from: { offset: 1 } }).start(),
    );
    await this.#delete(firstId, false);

    const secondId = await this.#create();
    must(secondId !== firstId, "a new topic has the id of the deleted one");
    await this.#expect(NAME, NOTHING);
    const second = await this.#fill("second", 2);
    await this.#expect(NAME, second);

    const name = dice.pick([NAME, OTHER_NAME]);
    if (name === NAME) await this.#delete(secondId, dice.oneIn(2));
    await this.#restore(firstId, name);
    await this.#expect(name, { ...first, queues: [name] });
    if (name !== NAME) await this.#expect(NAME, second);
    else {
      const rest = await this.#step("the cursor's replay", () => this.#values(name, { cursor }));
      deepStrictEqual(
        rest.filter((value) => value !== SCHEDULED),
        first.values.slice(1),
      );
    }
    await this.#awaitScheduledJob(name, schedule.name);
    coverage.add(`restored under ${name === NAME ? "its" : "another"} name`);
    this.#problem = undefined;
  }

  async #create(): Promise<string> {
    const topic = {
      name: NAME,
      partitions: 1,
      deduplication: { windowMs: WINDOW_MS },
      ifNotExists: true,
    };
    return (await this.#step("a creation", () => this.#log.admin().createTopic(topic))).topicId;
  }

  /** Both topics get the same message ids, which make a repeated send harmless. */
  async #fill(tag: string, length: number): Promise<Contents> {
    const admin = this.#log.admin();
    const producer = this.#log.producer({ deliveryTimeoutMs: 3_000 });
    const values = Array.from({ length }, (_, at) => `${tag} ${at}`);
    const wanted = { name: NAME, from: "earliest", ifNotExists: true } as const;
    await this.#step("a queue", () => admin.createQueue(wanted));
    for (const [at, value] of values.entries()) {
      const record = { topic: NAME, key: "k", value, id: `id ${at}` };
      const { offset } = await this.#step("a send", () => producer.send(record));
      must(Number(offset) === at, `"${value}" has the offset ${offset}`);
    }
    const offsets = [{ topic: NAME, partition: 0, offset: length - 1 }];
    await this.#step("a commit", () => admin.commitOffsets(NAME, offsets));
    return { ...NOTHING, values, committed: [length - 1], queues: [NAME] };
  }

  async #delete(topicId: string, now: boolean): Promise<void> {
    await this.#step("a deletion", async () => {
      await unless(
        "UNKNOWN_TOPIC_OR_PARTITION",
        this.#log.admin().deleteTopic(NAME, { topicId, now }),
      );
    });
    await this.#awaitBrokers((ids) => !ids.includes(topicId));
  }

  async #restore(topicId: string, as: string): Promise<void> {
    const wanted = { name: NAME, topicId, as };
    await this.#step("the restore", async () => {
      await unless("UNKNOWN_TOPIC_OR_PARTITION", this.#log.admin().undeleteTopic(wanted));
    });
    await this.#awaitBrokers((ids) => ids.includes(topicId));
  }

  /** A broker that is cut off from the controller still goes by the old names. */
  async #awaitBrokers(isKnown: (topicIds: readonly string[]) => boolean): Promise<void> {
    const { machines } = this.#process.world.cluster;
    this.#problem = "waits for the brokers' metadata";
    const isCurrent = ({ services }: (typeof machines)[number]): boolean =>
      services !== undefined && isKnown([...services.metadata.image.topics.keys()]);
    while (!machines.every(isCurrent)) await this.#process.sleep(RETRY_MS / 10);
  }

  async #expect(name: string, expected: Contents): Promise<void> {
    const contents = await this.#step(`a look at ${name}`, () => this.#contents(name, expected));
    deepStrictEqual(contents, expected);
  }

  async #contents(topic: string, expected: Contents): Promise<Contents> {
    const admin = this.#log.admin();
    const queues = (await admin.listQueues({ topic })).map(({ name }) => name);
    const queue = queues[0] === undefined ? undefined : this.#log.queue({ name: queues[0], topic });
    const schedules = ((await queue?.schedules()) ?? []).map(({ name }) => name);
    // A broker may not have heard of the latest change yet.
    if (queues.length < expected.queues.length || schedules.length < expected.schedules.length)
      throw new CodedError("QUEUE_NOT_FOUND", `${topic} lacks its queue or its schedule`);
    const group = await unless("GROUP_NOT_FOUND", admin.describeGroup(NAME));
    const offsets = group?.offsets.filter((each) => each.topic === topic) ?? [];
    const values = await this.#values(topic, "earliest");
    const waitingCount = (await queue?.counts())?.waiting ?? values.length;
    if ((await this.#values(topic, "earliest")).length > values.length)
      throw new CodedError("REQUEST_TIMED_OUT", `a schedule has written to ${topic} meanwhile`);
    return {
      values: values.filter((value) => schedules.length === 0 || value !== SCHEDULED),
      committed: offsets.map(({ offset }) => Number(offset)),
      queues,
      schedules,
      endedCount: values.length - waitingCount,
    };
  }

  async #values(topic: string, from: "earliest" | { cursor: string }): Promise<readonly string[]> {
    const values: string[] = [];
    for await (const record of this.#log.replay({ topic, from }))
      values.push(String(record.text()));
    return values;
  }

  async #awaitScheduledJob(name: string, schedule: string): Promise<void> {
    const queue = this.#log.queue({ name });
    // A schedule adds no job while its last one waits.
    await this.#step("a purge", () => queue.purge());
    const count = async (): Promise<number> => (await queue.counts()).waiting;
    while ((await this.#step("a count of jobs", count)) === 0) await this.#process.sleep(RETRY_MS);
    await this.#step("the end of a schedule", () => queue.unschedule(schedule));
  }

  /** Repeats a call until it succeeds. */
  async #step<T>(what: string, call: () => Promise<T>): Promise<T> {
    const { cluster } = this.#process.world;
    for (this.#problem = `waits for ${what}`; ; await this.#process.sleep(RETRY_MS)) {
      try {
        const result = await call();
        cluster.note(`${NAME}: ${what} is done`);
        return result;
      } catch (error) {
        this.#problem = `waits for ${what} (${expectedCode(error)}: ${String(error)})`;
        cluster.note(`${NAME} ${this.#problem}`);
      }
    }
  }
}

async function unless<T>(code: CodedError["code"], call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (CodedError.is(error) && error.code === code) return undefined;
    throw error;
  }
}
