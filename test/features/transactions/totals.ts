// A transform that adds up numbers, and an operator who does what its errors say.
import { json, type Stratalog, string } from "@stratalog/client";
import { expect } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

/** A group that adds up the numbers of each key, in topics that begin with its name. */
export class Totals {
  readonly log: Stratalog;
  readonly name: string;
  readonly states: string;

  constructor(log: Stratalog, name: string) {
    this.log = log;
    this.name = name;
    this.states = `${name}-states`;
  }

  async create(partitions = 1): Promise<this> {
    for (const name of [this.name, `${this.name}-more`, `${this.name}-results`])
      await this.log.admin().createTopic({ name, partitions });
    return this;
  }

  async send(values: readonly unknown[], topic = this.name, key = "ann"): Promise<void> {
    await using producer = this.log.producer();
    for (const value of values) await producer.send({ topic, key, value });
  }

  /** A 0 changes no state, and has a result like any other number. */
  start(reading = {}) {
    const member = { group: this.name, topics: [this.name], assignor: "range" } as const;
    const consumer = this.log.consumer({ ...member, key: string, value: json(), ...reading });
    const running = consumer.transform({
      states: { topic: this.states },
      retry: false,
      handler: ({ key, value }, { states }) => {
        const total = (states.get("total") ?? 0) + value;
        if (value !== 0) states.set("total", total);
        return { topic: `${this.name}-results`, key, value: total };
      },
    });
    running.catch(() => {});
    return { consumer, running, [Symbol.asyncDispose]: () => consumer.close() };
  }

  /** Runs an instance until all input is committed. */
  async run(reading: { topics?: string[]; from?: string } = {}): Promise<void> {
    await using instance = this.start(reading);
    const stop = new AbortController();
    const waits = (reading.topics ?? [this.name]).map((topic) =>
      this.log.admin().waitForGroup(this.name, { topic, to: "end", signal: stop.signal }),
    );
    await Promise.race([instance.running, Promise.all(waits)]).finally(() => stop.abort());
  }

  /** The message of the error with which an instance stops. */
  async refusal(reading = {}): Promise<string> {
    await using instance = this.start(reading);
    const error = await instance.running.catch((thrown) => thrown);
    expect(error.code, error.message).toBe("INVALID_CONFIG");
    return error.message;
  }

  results(): Promise<number[]> {
    const replay = this.log.replay({ topic: `${this.name}-results` });
    return Array.fromAsync(replay, (record) => record.json());
  }
}

/** Runs the resets that an error names, and resolves with their number. */
export async function followAdvice(message: string, broker: string): Promise<number> {
  const lines = message.match(/group reset-offsets .*? --execute/g) ?? [];
  for (const line of lines) {
    const { code, stderr } = await runStrata(`${line} --brokers ${broker}`, {});
    expect(code, stderr).toBe(0);
  }
  return lines.length;
}
