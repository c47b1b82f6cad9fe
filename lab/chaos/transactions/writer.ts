import { setTimeout as delay } from "node:timers/promises";
import { present, type Random } from "@stratalog/base";
import {
  type ClientLibrary,
  type Instance,
  PARTITIONS,
  TOPIC,
  TRANSACTION_TIMEOUT_MS,
} from "./client-library.ts";
import { LateRequests } from "./late-requests.ts";
import type { Stage } from "./stage.ts";

/** How many of a hundred transactions end in which way. */
const MIX = {
  commit: 70,
  abort: 20,
  /** A second instance starts, and then the first one writes and commits. */
  fenced: 5,
  /** The instance vanishes, and a second one starts. */
  killed: 3,
  /** The writer goes on under another id, so only the timeout can end the transaction. */
  forgotten: 1,
  /** The same, with a commit at about the time of the timeout. */
  slow: 1,
};
type Fate = keyof typeof MIX;
const FATES = Object.entries(MIX).flatMap(([fate, count]) => Array<Fate>(count).fill(fate as Fate));
const RECORDS_MAX = 4;
const PAUSE_MS_MAX = 60;
const RETRY_MS = 100;

interface Running {
  readonly name: string;
  readonly transactionalId: string;
  readonly instance: Instance;
}

/** Runs random transactions through one client, one after the other, and writes their history. */
export class Writer {
  readonly #stage: Stage;
  readonly #library: ClientLibrary;
  readonly #name: string;
  readonly #random: Random;
  readonly #late: LateRequests;
  readonly #instances = new Set<Instance>();
  readonly #background: Promise<unknown>[] = [];
  #running: Running | undefined;
  /** Numbers instances, transactions and values, and is the offset that a transaction commits. */
  #serial = 0;
  #idCount = 1;
  #isStopped = false;

  constructor(stage: Stage, library: ClientLibrary, name: string) {
    this.#stage = stage;
    this.#library = library;
    this.#name = name;
    this.#random = stage.random.fork(name);
    this.#late = new LateRequests(stage, library, name);
  }

  /** Resolves after `stop`, when all calls have ended. */
  async run(): Promise<void> {
    while (!this.#isStopped) {
      if (this.#running === undefined) await this.#start();
      else await this.#transact(this.#running);
      await delay(this.#running === undefined ? RETRY_MS : this.#random.below(PAUSE_MS_MAX));
    }
    await Promise.all(this.#background);
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #start(): Promise<void> {
    const transactionalId = `${this.#name}.id${this.#idCount}`;
    const name = `${this.#name}.${++this.#serial}`;
    const fromMs = performance.now();
    await this.#works(name, "start", async () => {
      const instance = await this.#library.start(transactionalId);
      const atMs = performance.now();
      this.#stage.history.add({ type: "started", instance: name, transactionalId, fromMs, atMs });
      this.#instances.add(instance);
      this.#running = { name, transactionalId, instance };
    });
    // The offset shows whether a predecessor's unknown transaction is whole.
    if (this.#running !== undefined) await this.#readPosition(transactionalId);
  }

  async #transact(running: Running): Promise<void> {
    const [random, late] = [this.#random, this.#late];
    const txn = `${running.name}/${++this.#serial}`;
    const fate = present(FATES[random.below(FATES.length)], "a fate");
    const [recordCount, hasOffsets] = [1 + random.below(RECORDS_MAX), random.below(4) > 0];
    late.next();
    if (!(await this.#works(txn, "begin", () => running.instance.begin()))) {
      return this.#drop(running);
    }
    await late.reach("begun");
    if (!(await this.#send(running, txn, recordCount))) {
      return this.#library.outlivesFailedSend ? this.#abort(running, txn) : this.#drop(running);
    }
    await late.reach("sent");
    if (hasOffsets && !(await this.#commitOffset(running, txn))) return this.#abort(running, txn);
    await late.reach("offsets sent");
    this.#stage.history.note(`${this.#library.name} ${fate}`, { txn });
    await this.#end(running, txn, fate);
  }

  async #end(running: Running, txn: string, fate: Fate): Promise<void> {
    if (fate === "commit") return this.#commit(running, txn);
    if (fate === "abort") return this.#abort(running, txn);
    if (fate === "killed") return this.#drop(running);
    if (fate === "fenced") {
      this.#running = undefined;
      await this.#start();
      const sendsMore = this.#random.below(2) === 0;
      return this.#inBackground(running, async () => {
        if (!sendsMore || (await this.#send(running, txn, 1))) await this.#commit(running, txn);
      });
    }
    this.#idCount++;
    this.#running = undefined;
    if (fate === "forgotten") return;
    const waitMs = TRANSACTION_TIMEOUT_MS * (0.8 + 0.4 * this.#random.fraction());
    this.#inBackground(running, () => delay(waitMs).then(() => this.#commit(running, txn)));
  }

  /** The last calls of an instance whose writer has gone on without it. */
  #inBackground(running: Running, calls: () => Promise<void>): void {
    this.#background.push(calls().then(() => this.#drop(running)));
  }

  async #send({ name, instance }: Running, txn: string, count: number): Promise<boolean> {
    const { history } = this.#stage;
    const sends = Array.from({ length: count }, () => {
      const [partition, value] = [this.#random.below(PARTITIONS), `${txn}/${++this.#serial}`];
      history.add({ type: "send", instance: name, txn, topic: TOPIC, value });
      return this.#works(txn, "send", async () => {
        const offset = await instance.send(partition, value);
        // Kafka's protocol may acknowledge a repeated batch without its offset.
        if (offset >= 0) history.add({ type: "ack", topic: TOPIC, partition, offset, value });
      });
    });
    return (await Promise.all(sends)).every(Boolean);
  }

  #commitOffset({ transactionalId: group, instance }: Running, txn: string): Promise<boolean> {
    const offset = this.#serial;
    this.#stage.history.add({ type: "offsets", txn, group, topic: TOPIC, partition: 0, offset });
    return this.#works(txn, "offsets", () => instance.commitOffset(offset));
  }

  async #commit(running: Running, txn: string): Promise<void> {
    const { history } = this.#stage;
    history.add({ type: "commit", txn, atMs: performance.now() });
    const outcome = await running.instance.commit().catch((error: Error) => {
      history.note("failure", { of: txn, call: "commit", error: String(error) });
      return "unknown" as const;
    });
    history.add({ type: "end", txn, outcome, atMs: performance.now() });
    history.note(`${this.#library.name} ${outcome}`);
    if (outcome === "unknown" && !this.#library.outlivesUnknown) this.#drop(running);
    if (outcome === "committed") await this.#readPosition(running.transactionalId);
  }

  async #abort(running: Running, txn: string): Promise<void> {
    const { history } = this.#stage;
    // No commit was requested, so the outcome is certain whatever the call says.
    history.add({ type: "end", txn, outcome: "aborted", atMs: performance.now() });
    history.note(`${this.#library.name} aborted`);
    if (!(await this.#works(txn, "abort", () => running.instance.abort()))) this.#drop(running);
  }

  #drop(running: Running): void {
    if (this.#instances.delete(running.instance)) running.instance.close();
    if (this.#running === running) this.#running = undefined;
  }

  async #readPosition(group: string): Promise<void> {
    const fromMs = performance.now();
    const [offset = -1] = await this.#stage.observer.positions(group, TOPIC, [0]);
    this.#stage.history.add({
      type: "position",
      group,
      topic: TOPIC,
      partition: 0,
      offset,
      fromMs,
    });
  }

  async #works(of: string, call: string, make: () => Promise<void>): Promise<boolean> {
    try {
      await make();
      return true;
    } catch (error) {
      this.#stage.history.note("failure", { of, call, error: String(error) });
      return false;
    }
  }
}
