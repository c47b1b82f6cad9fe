import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { DEADLINES } from "@stratalog/base/testing";
import {
  type AddedJob,
  type ConnectOptions,
  connect,
  type Stratalog,
  type UserGrant,
} from "@stratalog/client";
import { eventually } from "../waits/eventually.ts";
import {
  type Acknowledgement,
  AcknowledgedLoad,
  doubled,
  missing,
  replayAll,
} from "./acknowledged-load.ts";
import { MemoryDatabase } from "./memory-database.ts";
import { nextTick, startTicking, TICKS } from "./ticking-schedule.ts";

/** The application's topics and groups. Its two queues have the names of their topics. */
export const TOPICS = { records: "visits", entities: "accounts", jobs: "mail", ticks: TICKS };
const GROUPS = { consumer: "billing", projection: "balances" };
const USER = "application";
const ACCOUNTS = ["ann", "bob", "eve"];
const PAUSE_MS = 200;

/** What the application has done in all its deployments, and what it has stored outside the log. */
class Ledger {
  readonly records: Acknowledgement[] = [];
  readonly readValues = new Set<string>();
  /** Records that the group is known to have committed. */
  readonly committedValues = new Set<string>();
  readonly deposits: { readonly account: string; readonly id: string }[] = [];
  /** Jobs whose end the cluster has confirmed, by their value. */
  readonly finishedJobs = new Map<string, AddedJob>();
  readonly database = new MemoryDatabase<string>();
  tickCount = 0;
  /** Writes that were rejected. */
  readonly failedSends: string[] = [];
  /** Work that was repeated, and readers that stopped. */
  readonly faults: string[] = [];
}

/**
 * An application for tests that change the cluster under it. It sends records that a consumer group
 * reads, updates entities that a projection follows, adds and runs jobs, and has a schedule. It
 * logs in with a token.
 */
export class RunningApplication implements AsyncDisposable {
  readonly #ledger = new Ledger();
  readonly #token: string;
  #instance: Instance | undefined;
  #deploymentCount = 0;

  private constructor(token: string) {
    this.#token = token;
  }

  /**
   * Creates the application's topics, queues, user and token, deploys it, and waits until it works.
   * If the cluster has access control, `options.auth` must be that of an administrator.
   */
  static async start(options: ConnectOptions): Promise<RunningApplication> {
    const application = new RunningApplication(await install(options));
    try {
      await application.redeploy(options);
      await application.keepsWorking();
    } catch (error) {
      await application[Symbol.asyncDispose]();
      throw error;
    }
    return application;
  }

  /** The errors of all sends, updates and additions of jobs that have failed so far. */
  get failedSends(): readonly string[] {
    return [...this.#ledger.failedSends, ...(this.#instance?.failedRecords ?? [])];
  }

  /** Stops the application if it runs, and starts it with these options and its own token. */
  async redeploy(options: ConnectOptions): Promise<void> {
    await this.stop();
    const log = connect({ ...options, auth: { token: this.#token } });
    this.#instance = new Instance(log, this.#ledger, `deployment-${++this.#deploymentCount}`);
    await this.#instance.start();
  }

  /** Shuts down gracefully, which needs a running cluster. */
  async stop(): Promise<void> {
    await this.#instance?.stop();
    this.#instance = undefined;
  }

  /** Waits until every part of the application has done new work. Rejects with any fault so far. */
  async keepsWorking(): Promise<void> {
    const { log } = this.#running();
    const ledger = this.#ledger;
    const counts = () => ({
      records: ledger.records.length,
      reads: ledger.readValues.size,
      deposits: ledger.deposits.length,
      rows: ledger.database.rows.length,
      jobs: ledger.finishedJobs.size,
      ticks: ledger.tickCount,
    });
    const before = new Map(Object.entries(counts()));
    const idle = () => Object.entries(counts()).filter(([name, now]) => now === before.get(name));
    await eventually(
      () => `more than ${idle().join("; ")}, with the failed sends [${this.failedSends.join()}]`,
      () => {
        assert.deepEqual(ledger.faults, []);
        return idle().length === 0;
      },
    );
    const values = ledger.records.map(({ value }) => value);
    await caughtUp(log, GROUPS.consumer, TOPICS.records);
    for (const value of values) ledger.committedValues.add(value);
  }

  /**
   * Stops the application, and checks that nothing acknowledged is lost or doubled, that no
   * finished job or committed record came again, and that the projection needs no rebuild.
   */
  async finish(): Promise<void> {
    await this.keepsWorking();
    const instance = this.#running();
    await instance.stopWriting();
    await checkRecords(instance.log, this.#ledger);
    await checkEntities(instance.log, this.#ledger);
    await checkJobs(instance.log, this.#ledger);
    await this.stop();
    assert.deepEqual(this.#ledger.faults, []);
  }

  /** Ends the application at once, even if its cluster is gone. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#instance?.kill();
  }

  #running(): Instance {
    assert.ok(this.#instance, "the application is stopped");
    return this.#instance;
  }
}

/** One deployment of the application, with one client. */
class Instance {
  readonly log: Stratalog;
  readonly #ledger: Ledger;
  /** Makes the values that this deployment writes unique. */
  readonly #name: string;
  #load: AcknowledgedLoad | undefined;
  #writers: readonly Promise<void>[] = [];
  #isWriting = true;

  constructor(log: Stratalog, ledger: Ledger, name: string) {
    this.log = log;
    this.#ledger = ledger;
    this.#name = name;
  }

  get failedRecords(): readonly string[] {
    return [...(this.#load?.failures ?? [])].map(([code, count]) => `${count} records: ${code}`);
  }

  async start(): Promise<void> {
    await this.#startReading();
    this.#startWriting();
  }

  async stopWriting(): Promise<void> {
    this.#isWriting = false;
    await Promise.all([this.#load?.stop(), ...this.#writers]);
  }

  async stop(): Promise<void> {
    await this.stopWriting();
    await this.log.close();
    this.#ledger.failedSends.push(...this.failedRecords);
  }

  async kill(): Promise<void> {
    this.#isWriting = false;
    this.#load?.[Symbol.dispose]();
    await Promise.allSettled([this.log.close({ timeoutMs: 200 }), ...this.#writers]);
  }

  async #startReading(): Promise<void> {
    const { log } = this;
    const ledger = this.#ledger;
    const consuming = log
      .consumer({
        group: GROUPS.consumer,
        topics: [TOPICS.records],
        from: "earliest",
        commitIntervalMs: PAUSE_MS,
      })
      .run({
        handler: (record) => {
          const value = record.text() ?? "";
          if (ledger.committedValues.has(value)) ledger.faults.push(`${value} was read again`);
          ledger.readValues.add(value);
        },
      });
    this.#watch("the consumer", consuming);
    const worker = await log.queue({ name: TOPICS.jobs }).work({
      handler: (job) => {
        const value = job.text() ?? "";
        if (ledger.finishedJobs.has(value)) ledger.faults.push(`the job ${value} ran again`);
      },
    });
    this.#watch("the worker", worker.finished);
    const ticker = await log.queue({ name: TICKS }).work({ handler: () => ledger.tickCount++ });
    this.#watch("the schedule's worker", ticker.finished);
    const projection = await log.project({
      group: GROUPS.projection,
      topics: [TOPICS.entities],
      store: ledger.database,
      apply: (records, rows) => void rows.push(...records.map((record) => record.text() ?? "")),
    });
    this.#watch("the projection", projection.finished);
  }

  #startWriting(): void {
    const { log } = this;
    const ledger = this.#ledger;
    this.#load = new AcknowledgedLoad(log, TOPICS.records, {
      recordsPerSecond: 20,
      tag: this.#name,
      onAcknowledged: (record) => ledger.records.push(record),
    });
    const accounts = accountsOf(log);
    const deposit = async (id: string) => {
      const account = ACCOUNTS[ledger.deposits.length % ACCOUNTS.length]!;
      await accounts.update(account, { decide: () => [{ id }] });
      ledger.deposits.push({ account, id });
    };
    const queue = log.queue({ name: TOPICS.jobs });
    const runJob = async (value: string) => {
      const job = await queue.add({ value });
      await queue.wait(job, { signal: AbortSignal.timeout(DEADLINES.waitMs) });
      ledger.finishedJobs.set(value, job);
    };
    this.#writers = [this.#repeat("deposit", deposit), this.#repeat("job", runJob)];
  }

  async #repeat(kind: string, write: (name: string) => Promise<void>): Promise<void> {
    let count = 0;
    while (this.#isWriting) {
      const name = `${this.#name}-${kind}-${count++}`;
      await write(name).catch((error) => this.#ledger.failedSends.push(`${name}: ${error}`));
      await delay(PAUSE_MS);
    }
  }

  #watch(reader: string, finished: Promise<void>): void {
    finished.catch((error) => this.#ledger.faults.push(`${reader} stopped: ${error}`));
  }
}

/** Creates what the application needs, and resolves to its token. */
async function install(options: ConnectOptions): Promise<string> {
  await using log = connect(options);
  const admin = log.admin();
  await admin.createTopic({ name: TOPICS.records, partitions: 3 });
  await admin.createTopic({ name: TOPICS.entities, partitions: 2, keyIndex: true });
  // A job whose delivery is lost with its broker stays locked for this long.
  await admin.createQueue({ name: TOPICS.jobs, partitions: 1, lockMs: 5_000 });
  await startTicking(log);
  const grants: UserGrant[] = [
    { right: "read", resource: "topic", pattern: "*" },
    { right: "write", resource: "topic", pattern: "*" },
    { right: "read", resource: "group", pattern: "*" },
  ];
  const { mode } = await log.access().describe();
  await log.access().createUser({ name: USER, grants: mode === "open" ? [] : grants });
  return (await log.access().createToken({ user: USER })).token;
}

/** The state of an account is the list of its deposits' ids. */
function accountsOf(log: Stratalog) {
  return log.stream({
    topic: TOPICS.entities,
    initial: (): readonly string[] => [],
    fold: (ids, deposit: { id: string }) => [...ids, deposit.id],
  });
}

async function caughtUp(log: Stratalog, group: string, topic: string): Promise<void> {
  const signal = AbortSignal.timeout(DEADLINES.waitMs);
  await log.admin().waitForGroup(group, { topic, to: "end", signal });
}

async function checkRecords(log: Stratalog, ledger: Ledger): Promise<void> {
  const stored = await replayAll(log, TOPICS.records);
  assert.deepEqual(missing(ledger.records, stored), []);
  assert.deepEqual(doubled(stored), []);
  await caughtUp(log, GROUPS.consumer, TOPICS.records);
  assert.deepEqual(ledger.readValues, new Set(stored.values()));
}

async function checkEntities(log: Stratalog, ledger: Ledger): Promise<void> {
  const acknowledged = new Set(ledger.deposits.map(({ id }) => id));
  for (const account of ACCOUNTS) {
    const { state } = await accountsOf(log).load(account);
    // A deposit that failed may have been stored too.
    assert.deepEqual(
      state.filter((id) => acknowledged.has(id)),
      ledger.deposits.filter((deposit) => deposit.account === account).map(({ id }) => id),
    );
  }
  await caughtUp(log, GROUPS.projection, TOPICS.entities);
  const events = await replayAll(log, TOPICS.entities);
  assert.deepEqual(ledger.database.rows.toSorted(), [...events.values()].toSorted());
}

async function checkJobs(log: Stratalog, ledger: Ledger): Promise<void> {
  const queue = log.queue({ name: TOPICS.jobs });
  // A stored job names its cluster and topic, so this also fails if either has a new id.
  for (const [value, job] of ledger.finishedJobs) {
    assert.equal((await queue.get(job))?.state, "finished", value);
  }
  await nextTick(log);
}
