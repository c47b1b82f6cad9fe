import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import { BASE_LEVEL } from "@stratalog/base";
import { beforeEach, describe, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { RELEASES } from "../../kit/repository/releases.ts";
import {
  expectAppend,
  expectRestored,
  expectTopics,
  expectWhole,
  readTopics,
  writeOn,
} from "./feature-checks.ts";
import {
  allFixtures,
  bucketOf,
  clientOf,
  dataOf,
  ENDINGS,
  OPENED_AT_MS,
  readFixture,
  unpack,
} from "./fixture.ts";
import { InProcessBroker } from "./in-process-broker.ts";

// This build opens what a single broker of each release has stored, and what its SDK gave to users.
// The three brokers of the newest release, and those of migration.test.ts, run in real processes.

const { setClock } = createRequire(import.meta.url)("./shifted-clock.cjs");
const FIXTURES = allFixtures().filter(({ name, version }) => name === version);

beforeEach(() => void setClock(OPENED_AT_MS));

it("has a fixture for each released feature level", () => {
  const levels = Array.from({ length: RELEASES.at(-1).level }, (_, index) => index + 1);
  expect([...new Set(FIXTURES.map(({ level }) => level))]).toEqual(levels);
});

it("three killed brokers of 0.11.0, which have witnessed each other, start with everything", async () => {
  const fixture = readFixture("0.11.0-cluster");
  await using cluster = await unpack(fixture, "killed");
  await cluster.startAll();
  await expectWhole(fixture, cluster.addresses);
  await writeOn(fixture, cluster.addresses);
});

describe.for(FIXTURES)("release $version", (fixture) => {
  it.for(ENDINGS)("was %s: all is there, work goes on, and a restart keeps it", async (ending) => {
    await using cluster = await unpack(fixture, ending);
    await using broker = new InProcessBroker(cluster.broker(1).plan);
    const brokers = cluster.addresses;
    await broker.start();
    {
      await using log = clientOf(brokers);
      const { featureLevel } = await log.admin().describeUpgrade();
      expect(featureLevel).toBe(Math.max(fixture.level, BASE_LEVEL));
    }
    await expectWhole(fixture, brokers);
    await writeOn(fixture, brokers);
    const written = await readTopics(brokers, fixture.topics);
    await (ending === "killed" ? broker.stop() : broker.kill());
    await broker.start();
    await expectTopics(brokers, written);
  });

  if ("archive" in fixture.features) {
    it("has lost its disk, and is restored from its bucket", async () => {
      await using cluster = await unpack(fixture, "killed", [1]);
      const from = pathToFileURL(bucketOf(cluster)).href;
      const line = `cluster restore --from ${from} ${dataOf(cluster, 1)} --execute --take-over`;
      const { code, stderr } = await runStrata(`${line} --keep-newest *`, {});
      expect(code, stderr).toBe(0);
      await using broker = new InProcessBroker(cluster.broker(1).plan);
      await broker.start();
      await expectRestored(fixture, cluster.addresses);
      await expectAppend(cluster.addresses, "segments");
    });
  }
});
