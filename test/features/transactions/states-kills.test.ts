// The states of a transform through the faults of real processes, and after a restore.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { connect, json, type Stratalog, string } from "@stratalog/client";
import { expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { runsLong } from "../../kit/long-tests.ts";
import { RunningProgram, strata } from "../../kit/strata/strata-process.ts";

const WITHIN = { interval: 500 };
const isAsked = runsLong("states through kills and a restore", "it takes a minute");

function startInstance(cluster: ProcessCluster, name: string): RunningProgram {
  const args = [join(import.meta.dirname, "states-instance.mjs"), cluster.addresses.join(), name];
  const instance = new RunningProgram(process.execPath, args);
  onTestFinished(() => void instance.child.kill("SIGKILL"));
  return instance;
}

/** Waits for the group, and compares its states and alerts with a fold of the input. */
async function expectExact(log: Stratalog, name: string): Promise<void> {
  await log.admin().waitForGroup(name, { topic: "usage", to: "end" });
  const serdes = { key: string, value: json() };
  const [folded, stored, alerts] = [new Map(), new Map(), []];
  for await (const { key, value } of log.replay({ topic: "usage", ...serdes })) {
    folded.set(key, (folded.get(key) ?? 0) + value);
  }
  for await (const { key, value } of log.replay({ topic: `${name}-totals`, ...serdes })) {
    stored.set(JSON.parse(key)[0], value);
  }
  for await (const { key } of log.replay({ topic: `${name}-alerts`, ...serdes })) alerts.push(key);
  const over = [...folded].filter(([, cents]) => cents >= 100).map(([key]) => key);
  expect(stored).toEqual(folded);
  expect(alerts).toHaveLength(over.length);
  expect(new Set(alerts)).toEqual(new Set(over));
  expect(over.length).toBeGreaterThan(10);
}

it.runIf(isAsked)("two instances stay exact, and rebuild exactly after a restore", async () => {
  const folder = await mkdtemp(join(tmpdir(), "stratalog-states-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const settings = { "remote.storage.url": pathToFileURL(folder).href };
  await using cluster = await ProcessCluster.start({ brokers: 3, settings });
  await using log = connect({ brokers: cluster.addresses });
  for (const name of ["usage", "meter-alerts", "rebuilt-alerts"]) {
    await log.admin().createTopic({ name, partitions: 4 });
  }
  const load = { isOn: true, count: 0 };
  const loading = (async () => {
    await using producer = log.producer();
    while (load.isOn) {
      // New keys keep coming, so that some reach the limit during each fault.
      const keyOf = (n: number) => `k${Math.floor(n / 500)}-${n % 10}`;
      const records = Array.from({ length: 20 }, () => ({ key: keyOf(load.count++), value: 3 }));
      await producer.sendBatch({ topic: "usage", records });
      await sleep(20);
    }
  })();
  /** Waits until two members have committed all that was written before the call. */
  const progress = async (): Promise<void> => {
    const members = async () => (await log.admin().describeGroup("meter")).members.length;
    await expect.poll(members, WITHIN).toBe(2);
    await log.admin().waitForGroup("meter", { topic: "usage", to: "end" });
  };

  let [first, second] = [startInstance(cluster, "meter"), startInstance(cluster, "meter")];
  await progress();
  first.child.kill("SIGTERM");
  expect(await first.finished).toMatchObject({ code: 0 });
  first = startInstance(cluster, "meter");
  await progress();
  second.child.kill("SIGKILL");
  second = startInstance(cluster, "meter");
  await progress();
  await cluster.broker(2).kill();
  await progress();
  await cluster.broker(2).start();
  first.child.kill("SIGSTOP");
  await expect
    .poll(async () => (await log.admin().describeGroup("meter")).members, WITHIN)
    .toHaveLength(1);
  await sleep(1_000);
  first.child.kill("SIGCONT");
  await progress();
  load.isOn = false;
  await loading;
  await expectExact(log, "meter");
  for (const { child } of [first, second]) expect(child.exitCode).toBeNull();

  for (const topic of ["usage", "meter-totals"]) {
    await log.admin().alterConfig(topic, { set: { "remote.upload.interval.ms": "1000" } });
    const pending = async () =>
      (await log.admin().describeTopicArchive(topic)).map(({ endOffset }) => endOffset > 0n);
    await expect.poll(pending, WITHIN).toEqual([true, true, true, true]);
  }
  for (const { child } of [first, second]) child.kill("SIGKILL");
  await log.close();
  for (const broker of cluster.brokers) await broker.stop();
  await using restored = await ProcessCluster.create({
    brokers: 1,
    settings: { ...settings, seeds: [] },
  });
  const directory = join(restored.broker(1).plan.directory, "data");
  const from = ["--from", settings["remote.storage.url"]];
  const { code, stderr } = await strata(["cluster", "restore", directory, ...from, "--execute"]);
  expect(code, stderr).toBe(0);
  await restored.startAll();
  await using again = connect({ brokers: restored.addresses });
  startInstance(restored, "rebuilt");
  await expectExact(again, "rebuilt");
});
