import { eventually } from "../../kit/waits/eventually.ts";
import type { ClientProcess } from "./client-process.ts";
import type { KafkaServer } from "./kafka-server.ts";

const ROUND_COUNT = 24;

/** Records for a consumer group, in rounds. The values are numbers, from 0 without a gap. */
export class GroupWork {
  readonly #server: KafkaServer;
  readonly #topic: string;
  readonly #group: string;
  #count = 0;

  constructor(server: KafkaServer, topic: string, group: string) {
    this.#server = server;
    this.#topic = topic;
    this.#group = group;
  }

  /** The numbers of all records. */
  numbers(): readonly number[] {
    return Array.from({ length: this.#count }, (_, number) => number);
  }

  /** Stores records in all partitions; gives their numbers. */
  async add(): Promise<readonly number[]> {
    const numbers = Array.from({ length: ROUND_COUNT }, () => this.#count++);
    const records = numbers.map((number) => {
      return { key: `${number}`, value: `${number}`, headers: {}, timestamp: Date.now() };
    });
    await this.#server.write(this.#topic, records);
    return numbers;
  }

  /** Stores records in all partitions and waits until the members have read them. */
  async round(members: readonly ClientProcess[]): Promise<void> {
    const numbers = await this.add();
    await members[0]?.until(`all ${this.#count} records are read`, () => {
      const seen = new Set(members.flatMap(numbersOf));
      return numbers.every((number) => seen.has(number));
    });
  }

  /** Waits until the group has so many members and has committed everything that is stored. */
  async settled(memberCount: number): Promise<void> {
    let found = "";
    const what = (): string =>
      `${this.#group} has ${memberCount} members and ${this.#count} records committed, not ${found}`;
    const isSettled = async (): Promise<boolean> => {
      const group = await this.#server.describeGroup(this.#group, this.#topic);
      found = `${group.settledCount} and ${group.committedCount}`;
      return group.settledCount === memberCount && group.committedCount === this.#count;
    };
    await eventually(what, isSettled, { pollMs: 50 });
  }
}

/** The numbers that a member has read, in its order. */
export function numbersOf(member: ClientProcess): readonly number[] {
  return member.records.map(({ value }) => Number(value));
}
