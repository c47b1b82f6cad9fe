import { writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { BASE_LEVEL } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { beforeEach, expect, it } from "vitest";
import type { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { ADMIN } from "./earlier-defaults.ts";
import { expectErasedResult, valuesOf } from "./feature-checks.ts";
import { clientOf, dataOf, ENDINGS, OPENED_AT_MS, readFixture, unpack } from "./fixture.ts";
import { readFolder } from "./folder-image.ts";

// A cluster that migrates to the base level ends up as if it had gone through that level's release.

const { setClock } = createRequire(import.meta.url)("./shifted-clock.cjs");

beforeEach(() => void setClock(OPENED_AT_MS));

/** Runs `strata broker --check` with the first broker's settings. */
function check(cluster: ProcessCluster) {
  const settings = { ...cluster.broker(1).plan.settings, "node.id": 1 };
  const flags = Object.entries(settings).map(([name, value]) => `--set ${name}=${value}`);
  return runStrata(`broker --check --set data.dir=${dataOf(cluster, 1)} ${flags.join(" ")}`, {});
}

async function archivedTopics(log: Stratalog): Promise<string[]> {
  const { topics } = await log.admin().describeArchive();
  return topics.map(({ name }) => name).toSorted();
}

async function expectAnonymousRefused(cluster: ProcessCluster): Promise<void> {
  await using anonymous = clientOf(cluster.addresses);
  await expect(anonymous.admin().listTopics()).rejects.toMatchObject({
    code: "AUTHENTICATION_FAILED",
  });
}

it.for(ENDINGS)("a broker of 0.10.0 that was %s keeps what it has promised", async (ending) => {
  const fixture = readFixture("0.10.0-defaults");
  await using cluster = await unpack(fixture, ending);
  const broker = cluster.broker(1);
  Object.assign(broker.plan.settings, { "retention.ms": 1_000, "remote.storage.default": "true" });

  const { code, stderr } = await check(cluster);
  expect(code, stderr).toBe(0);
  expect(stderr).toContain("retention.ms, and will grow: bank, cut.");
  expect(stderr.match(/strata stream accept-loss \w+/g)).toEqual(["strata stream accept-loss cut"]);

  await broker.start();
  await expectAnonymousRefused(cluster);
  await using log = clientOf(cluster.addresses, { auth: ADMIN });
  expect(await log.admin().describeUpgrade()).toMatchObject({ featureLevel: BASE_LEVEL });

  // The broker's retention has run, and has spared the event stores.
  await expect.poll(() => valuesOf(log, "plain")).toEqual([]);
  expect((await log.stream({ topic: "bank" }).read("ann")).events).toEqual([1]);
  const readCut = () => log.stream({ topic: "cut" }).read("bob");
  await expect(readCut()).rejects.toThrow("strata stream accept-loss cut");
  await log.admin().alterConfig("cut", { set: { "accepted.start.offsets": "0:1" } });
  expect((await readCut()).events).toEqual([1]);

  await expectErasedResult(log, "letters", fixture.features.jobs);

  // The stored ids have no keys. Another key's write with such an id is a new message.
  const offsetsOf = (key: string) =>
    Promise.all(
      ["bank", "usage"].map(async (topic) => {
        return (await log.producer().send({ topic, key, value: 1, id: "1" })).offset;
      }),
    );
  for (const restarts of [false, true]) {
    if (restarts) await broker.kill().then(() => broker.start());
    expect(await offsetsOf("ann")).toEqual([0n, 0n]);
    expect(await offsetsOf("bob")).toEqual([2n, 2n]);
  }

  // To 0.10.0, the default meant only new topics.
  const warnings = async () => (await log.admin().describeReplication()).warnings.join();
  await expect.poll(warnings).toContain("remove remote.storage.default=true");
  expect((await archivedTopics(log)).filter((name) => !name.startsWith("new-"))).toEqual([]);
});

it("a cluster that has not chosen a default for its store uploads no further topic", async () => {
  const fixture = readFixture("0.10.0");
  await using cluster = await unpack(fixture, "stopped");
  delete cluster.broker(1).plan.settings["remote.storage.default"];
  await cluster.startAll();
  await using log = clientOf(cluster.addresses);
  await log.admin().createTopic({ name: "later" });
  const health = () => runStrata(`cluster health --brokers ${cluster.addresses[0]}`, {});
  await expect.poll(async () => (await health()).code).toBe(11);
  expect(Object.values(await health()).join()).toContain("set remote.storage.default");
  const archived = Object.keys(fixture.topics).filter((name) => fixture.topics[name].isArchived);
  expect(await archivedTopics(log)).toEqual([...archived, "last"].toSorted());
});

it("an open cluster that other machines reach migrates only with an administrator", async () => {
  await using cluster = await unpack(readFixture("0.1.0"), "stopped");
  const broker = cluster.broker(1);
  // A proxy's name exposes the console, although every port stays on loopback.
  Object.assign(broker.plan.settings, { "console.url": "https://log.invalid/" });
  const files = () => readFolder(dataOf(cluster, 1), "data", /^$/);
  const before = await files();
  const refusal = expect.stringMatching(/listeners\.http \(log\.invalid\).*access\.admin\.file/);
  expect(await check(cluster)).toMatchObject({ code: 1, stderr: refusal });
  await broker.spawn();
  expect([await broker.ended(), await broker.logTail(1)]).toEqual([1, refusal]);
  expect(await files()).toEqual(before);

  const file = join(cluster.directory, "admin.json");
  await writeFile(file, (await runStrata("user hash admin", {})).stdout);
  Object.assign(broker.plan.settings, { "access.admin.file": file });
  await broker.start();
  await expectAnonymousRefused(cluster);
});
