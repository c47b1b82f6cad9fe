// Deadlines through the faults of real processes, and through a restore. A slow machine delays
// heartbeats, so the stored records decide which devices were silent.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, json, nonNull, type Stratalog, string } from "@stratalog/client";
import { expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";

interface Beat {
  readonly round: number;
  readonly silenceMs: number;
}

const SELDOM = { interval: 1_000 };
const ROUND_MS = 500;
const SILENCE_MS = 2_000;
/** Longer than the test. The lasting devices announce it before the heartbeats pause. */
const PAUSE_MS = 86_400_000;
const LASTING = ["a", "b", "c", "d", "e", "f", "g", "h"];
/** In each round one further device begins, and it goes silent after so many. */
const LIFE_ROUNDS = 5;

class Heartbeats {
  /** When each round was acknowledged. */
  readonly writtenMs: number[] = [];
  #isOn = false;
  #sending = Promise.resolve();

  /** The devices that have sent their last heartbeat. */
  get ended(): readonly string[] {
    const length = this.writtenMs.length - (this.#isOn ? LIFE_ROUNDS : 0);
    return Array.from({ length }, (_, round) => `device-${round}`);
  }

  start(log: Stratalog): void {
    this.#isOn = true;
    this.#sending = this.#send(log);
    // After a failure of the test the client is closed, which must not hide that failure.
    this.#sending.catch(() => {});
  }

  /** Resolves once the rounds span more than a deadline from now. */
  async outlastDeadline(): Promise<void> {
    const untilMs = Date.now() + 1.5 * SILENCE_MS;
    await eventually("further heartbeats", () => this.writtenMs.at(-1)! > untilMs);
  }

  async pause(): Promise<void> {
    this.#isOn = false;
    await this.#sending;
  }

  async #send(log: Stratalog): Promise<void> {
    await using producer = log.producer();
    const firstRound = this.writtenMs.length;
    for (let round = firstRound, isLast = false; !isLast; round++) {
      isLast = !this.#isOn;
      const length = Math.min(LIFE_ROUNDS, round - firstRound + 1);
      const passing = Array.from({ length }, (_, age) => `device-${round - age}`);
      const records = [...LASTING, ...passing].map((key) => {
        const silenceMs = isLast && LASTING.includes(key) ? PAUSE_MS : SILENCE_MS;
        return { key, value: { round, silenceMs } };
      });
      await producer.sendBatch({ topic: "heartbeats", records });
      this.writtenMs.push(Date.now());
      await sleep(ROUND_MS);
    }
  }
}

function startInstance({ addresses }: ProcessCluster): RunningProgram {
  const args = [join(import.meta.dirname, "deadlines-instance.mjs"), addresses.join()];
  const instance = new RunningProgram(process.execPath, args);
  onTestFinished(() => void instance.child.kill("SIGKILL"));
  return instance;
}

async function stop(...instances: readonly RunningProgram[]): Promise<void> {
  for (const { child } of instances) child.kill("SIGTERM");
  for (const { finished } of instances) expect(await finished).toMatchObject({ code: 0 });
}

function read(log: Stratalog, topic: string) {
  return Array.fromAsync(log.replay({ topic, key: nonNull(string), value: nonNull(json<Beat>()) }));
}

/** Waits until both instances are members, and have reported all devices that have ended so far. */
async function progress(
  log: Stratalog,
  { ended }: Heartbeats,
  instances: readonly RunningProgram[],
): Promise<void> {
  const admin = log.admin();
  const caughtUp = async (): Promise<void> => {
    await expect
      .poll(() => admin.describeGroup("watch"), SELDOM)
      .toHaveProperty("members.length", 2);
    await admin.waitForGroup("watch", { topic: "heartbeats", to: "end" });
    const reported = async () => (await read(log, "offline-devices")).map(({ key }) => key);
    await expect.poll(reported, SELDOM).toEqual(expect.arrayContaining([...ended]));
  };
  const endings = instances.map(({ finished }) => finished);
  expect(await Promise.race([caughtUp(), ...endings])).toBeUndefined();
}

/** Waits until the backup has everything, ends the cluster, and starts another from the backup. */
async function restore(cluster: ProcessCluster, log: Stratalog, url: string) {
  const quietMs = Date.now();
  for (const topic of ["heartbeats", "devices", "offline-devices"]) {
    await log.admin().alterConfig(topic, { set: { "remote.upload.interval.ms": "1000" } });
    const isUploaded = async () =>
      (await log.admin().describeTopicArchive(topic)).every((one) => one.pendingBytes === 0);
    await expect.poll(isUploaded, SELDOM).toBe(true);
  }
  const settings = { "remote.storage.url": url, seeds: [] };
  const restored = await ProcessCluster.create({ brokers: 1, settings });
  onTestFinished(() => restored[Symbol.asyncDispose]());
  const command = `cluster restore ${join(restored.broker(1).plan.directory, "data")} --from ${url}`;
  const backupMs = async () =>
    JSON.parse((await runStrata(`${command} --json`, {})).stdout).groups[0].backupAtMs;
  await expect.poll(backupMs, { interval: COMMAND_POLL_MS }).toBeGreaterThan(quietMs);
  await log.close();
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  expect(await runStrata(`${command} --execute`, {})).toMatchObject({ code: 0 });
  await restored.startAll();
  return restored;
}

/** The heartbeats with a wrong number of reports. */
async function misreported(log: Stratalog, { writtenMs }: Heartbeats): Promise<readonly string[]> {
  const nameOf = ({ key, value }) => `${key} in round ${value.round}`;
  const reports = Map.groupBy(await read(log, "offline-devices"), nameOf);
  const devices = Map.groupBy(await read(log, "heartbeats"), ({ key }) => key);
  expect(devices.size).toBe(LASTING.length + writtenMs.length);
  return [...devices.values()].flatMap((beats) =>
    beats.flatMap((beat, at) => {
      const next = beats[at + 1];
      const deadlineMs = beat.timestamp + beat.value.silenceMs;
      const isSilent = (next?.timestamp ?? Date.now()) >= deadlineMs;
      // A heartbeat may be stamped before the deadline, and stored after it.
      const isLate = next !== undefined && writtenMs[next.value.round]! >= deadlineMs;
      const allowed = isSilent ? [1] : isLate ? [0, 1] : [0];
      const count = reports.get(nameOf(beat))?.length ?? 0;
      return allowed.includes(count) ? [] : `${nameOf(beat)} has ${count} reports`;
    }),
  );
}

it("two instances report each silence once through a deployment, kills and a restore", async () => {
  const folder = await mkdtemp(join(tmpdir(), "stratalog-deadlines-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const url = pathToFileURL(folder).href;
  const settings = { "remote.storage.url": url };
  await using cluster = await ProcessCluster.start({ brokers: 3, settings });
  await using log = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
  for (const name of ["heartbeats", "offline-devices"]) {
    await log.admin().createTopic({ name, partitions: 4 });
  }
  const beats = new Heartbeats();
  beats.start(log);
  let [first, second] = [startInstance(cluster), startInstance(cluster)];
  await beats.outlastDeadline();
  await progress(log, beats, [first, second]);

  // The deployment leaves a backlog, and the deadlines of all living devices are overdue.
  await stop(first, second);
  await beats.outlastDeadline();
  [first, second] = [startInstance(cluster), startInstance(cluster)];
  await progress(log, beats, [first, second]);

  second.child.kill("SIGKILL");
  await expect
    .poll(() => log.admin().describeGroup("watch"), SELDOM)
    .toHaveProperty("members.length", 1);
  second = startInstance(cluster);
  await progress(log, beats, [first, second]);

  await cluster.broker(2).kill();
  await progress(log, beats, [first, second]);
  await cluster.broker(2).start();

  // The backup has deadlines that have not passed, and heartbeats that move some of them.
  await stop(first, second);
  await beats.pause();
  const restored = await restore(cluster, log, url);
  await using again = connect({
    brokers: restored.addresses,
    requestTimeoutMs: DEADLINES.requestMs,
  });
  [first, second] = [startInstance(restored), startInstance(restored)];
  beats.start(again);
  await beats.outlastDeadline();
  await beats.pause();
  await progress(again, beats, [first, second]);
  await stop(first, second);
  expect(await misreported(again, beats)).toEqual([]);
});
