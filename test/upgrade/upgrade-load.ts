import type { Stratalog } from "@stratalog/client";
import { expect } from "vitest";
import { AcknowledgedLoad, doubled, missing, replayAll } from "../kit/loads/acknowledged-load.ts";
import { ScheduleLoad } from "./schedule-load.ts";
import { SingleCallLoad } from "./single-call-load.ts";
import { TransactionalLoad } from "./transactional-load.ts";

/** Every kind of work, from each of several clients. */
export class UpgradeLoad implements AsyncDisposable {
  readonly #clients: readonly Stratalog[];
  readonly #topic: string;
  readonly #steady: (ScheduleLoad | SingleCallLoad | TransactionalLoad)[] = [];
  readonly #sending: AcknowledgedLoad[] = [];
  readonly #sent: AcknowledgedLoad[] = [];

  private constructor(clients: readonly Stratalog[], topic: string) {
    this.#clients = clients;
    this.#topic = topic;
  }

  /** Creates `topic` for plain records, and starts all other work. */
  static async start(clients: readonly Stratalog[], topic: string) {
    await clients[0]!.admin().createTopic({ name: topic, partitions: 3, replicationFactor: 3 });
    const load = new UpgradeLoad(clients, topic);
    load.#steady.push(await TransactionalLoad.start(clients));
    load.#steady.push(await SingleCallLoad.start(clients));
    for (const [index, client] of clients.entries()) {
      load.#steady.push(await ScheduleLoad.start(client, `ticks-${index}`));
    }
    return load;
  }

  /** Runs `step` while each client also sends plain records as fast as it can. */
  async atFullSpeed<T>(step: () => Promise<T>): Promise<T> {
    for (const [index, client] of this.#clients.entries()) {
      const tag = `${this.#sent.length + index}`;
      this.#sending.push(new AcknowledgedLoad(client, this.#topic, { tag }));
    }
    try {
      await this.more();
      return await step();
    } finally {
      this.#sent.push(...this.#sending);
      await Promise.all(this.#sending.splice(0).map((load) => load.stop()));
    }
  }

  /** Waits until every client has made progress with every kind of work that is running. */
  async more(): Promise<void> {
    await Promise.all([
      ...this.#steady.map((load) => load.more()),
      ...this.#sending.map((load) => load.more(300)),
    ]);
  }

  /** Checks that nothing acknowledged is lost or stored twice. */
  async stopAndVerify(): Promise<void> {
    await Promise.all(this.#steady.map((load) => load.stopAndVerify()));
    const records = await replayAll(this.#clients[0]!, this.#topic);
    expect(this.#sent.flatMap(({ acknowledged }) => missing(acknowledged, records))).toEqual([]);
    expect(doubled(records)).toEqual([]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#steady.map((load) => load[Symbol.asyncDispose]()));
  }
}
