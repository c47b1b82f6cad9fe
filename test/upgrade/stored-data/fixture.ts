import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { decodeImage, writeFolder } from "./folder-image.ts";

/** `NAME.br` has the files of a fixture, and `NAME.json` its description. */
export const FIXTURES_FOLDER = join(import.meta.dirname, "fixtures");

/** Fixtures are made at this time and opened minutes later, so nothing in them ever expires. */
export const MADE_AT_MS = Date.UTC(2026, 0, 1);
export const OPENED_AT_MS = MADE_AT_MS + 5 * 60_000;

export const PASSWORD = "a password of a fixture";

/**
 * With the defaults, brokers that open dozens of partitions on a busy machine take each other for
 * dead, and their elections leave them no time to become ready.
 */
const PATIENT_SETTINGS = {
  "raft.heartbeat.ms": 500,
  "raft.election.ms": 6_000,
  "broker.session.timeout.ms": 30_000,
};

/** The two ways in which the brokers of a fixture have ended. */
export const ENDINGS = ["stopped", "killed"] as const;

/** What must be in a fixture. */
export interface Fixture {
  readonly name: string;
  readonly version: string;
  readonly level: number;
  readonly brokers: 1 | 3;
  /** Each feature that the release has, with what its SDK gave to the user to keep. */
  readonly features: Readonly<Record<string, unknown>>;
  /** What the release's own SDK read from each topic. */
  readonly topics: Readonly<Record<string, TopicContents & { readonly isArchived: boolean }>>;
}

interface TopicContents {
  readonly partitionCount: number;
  readonly recordCount: number;
  readonly digest: string;
}

export function readFixture(name: string): Fixture {
  return { name, ...JSON.parse(readFileSync(join(FIXTURES_FOLDER, `${name}.json`), "utf8")) };
}

/** All fixtures, the oldest first. */
export function allFixtures(): readonly Fixture[] {
  const names = readdirSync(FIXTURES_FOLDER).filter((name) => name.endsWith(".json"));
  const fixtures = names.map((name) => readFixture(name.replace(".json", "")));
  return fixtures.toSorted((a, b) => a.level - b.level);
}

export function clientOf(brokers: string[], options = {}): Stratalog {
  const requestTimeoutMs = DEADLINES.requestMs;
  return connect({ brokers, logger: silentLogger, requestTimeoutMs, ...options });
}

/** Sums up the position, time, key, value and headers of every record of a topic. */
export async function contentsOf(log: Stratalog, topic: string): Promise<TopicContents> {
  const hex = (bytes) => (bytes == null ? null : Buffer.from(bytes).toString("hex"));
  const lines: string[] = [];
  for await (const record of log.replay({ topic })) {
    const { partition, offset, timestamp, key, value } = record;
    const headers = record.headers.map((header) => [header.key, hex(header.value)]);
    lines.push(
      JSON.stringify([partition, `${offset}`, Number(timestamp), hex(key), hex(value), headers]),
    );
  }
  return {
    partitionCount: (await log.admin().describeTopic(topic)).partitions.length,
    recordCount: lines.length,
    digest: createHash("sha256").update(lines.toSorted().join("\n")).digest("hex"),
  };
}

export function bucketOf(cluster: ProcessCluster): string {
  return join(cluster.directory, "bucket");
}

export function dataOf(cluster: ProcessCluster, id: number): string {
  return join(cluster.broker(id).plan.directory, "data");
}

/** Plans brokers with the settings of a fixture's level. */
export async function planCluster({ brokers, level }: Pick<Fixture, "brokers" | "level">) {
  const settings = {
    "wal.file.bytes": 1024 * 1024,
    "groups.topic.num.partitions": 2,
    ...(level >= 2 && { "group.reconnect.ms": 1_000, "log.cleaner.backoff.ms": 100 }),
  };
  const cluster = await ProcessCluster.create({ brokers, settings });
  const archive = level >= 3 && {
    "remote.storage.url": pathToFileURL(bucketOf(cluster)).href,
    ...(level < 11 && { "remote.storage.default": "false" }),
  };
  for (const { plan } of cluster.brokers) Object.assign(plan.settings, archive);
  return cluster;
}

/** Plans brokers of this build on a fixture's bucket, and on the disks that are not lost. */
export async function unpack(
  fixture: Fixture,
  ending: (typeof ENDINGS)[number],
  lostDisks: readonly number[] = [],
): Promise<ProcessCluster> {
  const entries = decodeImage(readFileSync(join(FIXTURES_FOLDER, `${fixture.name}.br`)));
  const cluster = await planCluster(fixture);
  await writeFolder(entries, `${ending}/bucket`, bucketOf(cluster));
  for (const { plan } of cluster.brokers.filter((each) => !lostDisks.includes(each.plan.id))) {
    await writeFolder(entries, `${ending}/broker-${plan.id}`, dataOf(cluster, plan.id));
  }
  for (const { plan } of cluster.brokers) Object.assign(plan.settings, PATIENT_SETTINGS);
  return cluster;
}
