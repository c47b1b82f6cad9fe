import type { Stratalog } from "@stratalog/client";
import { expect } from "vitest";
import {
  AcknowledgedLoad,
  doubled,
  type LoadOptions,
  missing,
  replayAll,
} from "../kit/loads/acknowledged-load.ts";
import { ScheduleLoad } from "./schedule-load.ts";
import { SingleCallLoad } from "./single-call-load.ts";
import { TransactionalLoad } from "./transactional-load.ts";

/** The plain records between two steps, which a broker that was down has to catch up on. */
const TRICKLE = { recordsPerSecond: 100, tickMs: 250 };
/** How many records of each client must arrive at full speed, before a step and after it. */
const BURST_RECORDS = 300;

/** Every kind of work, from each of several clients. */
export class UpgradeLoad implements AsyncDisposable {
  readonly #clients: readonly Stratalog[];
  readonly #topic: string;
  readonly #steady: (ScheduleLoad | SingleCallLoad | TransactionalLoad)[] = [];
  readonly #trickles: readonly AcknowledgedLoad[];
  /** The trickles and all bursts. */
  readonly #plain: AcknowledgedLoad[] = [];

  private constructor(clients: readonly Stratalog[], topic: string) {
    this.#clients = clients;
    this.#topic = topic;
    this.#trickles = this.#startPlain(TRICKLE);
  }

  /** Creates `topic` for plain records, and starts all work. */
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
    const bursts = this.#startPlain({});
    const flowing = () => Promise.all(bursts.map((load) => load.more(BURST_RECORDS)));
    try {
      await flowing();
      const result = await step();
      await flowing();
      return result;
    } finally {
      await Promise.all(bursts.map((load) => load.stop()));
    }
  }

  /** Waits until every client has made progress with every kind of work. */
  async more(): Promise<void> {
    await Promise.all([
      ...this.#steady.map((load) => load.more()),
      ...this.#trickles.map((load) => load.more(TRICKLE.recordsPerSecond / 2)),
    ]);
  }

  /** Checks that nothing acknowledged is lost or stored twice. */
  async stopAndVerify(): Promise<void> {
    await Promise.all(this.#trickles.map((load) => load.stop()));
    await Promise.all(this.#steady.map((load) => load.stopAndVerify()));
    const records = await replayAll(this.#clients[0]!, this.#topic);
    expect(this.#plain.flatMap(({ acknowledged }) => missing(acknowledged, records))).toEqual([]);
    expect(doubled(records)).toEqual([]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const load of this.#trickles) load[Symbol.dispose]();
    await Promise.all(this.#steady.map((load) => load[Symbol.asyncDispose]()));
  }

  #startPlain(options: LoadOptions): readonly AcknowledgedLoad[] {
    return this.#clients.map((client) => {
      const tag = `${this.#plain.length}`;
      const load = new AcknowledgedLoad(client, this.#topic, { ...options, tag });
      this.#plain.push(load);
      return load;
    });
  }
}
