// Makes the fixture of a release with that release's own brokers and SDK:
//   node test/upgrade/stored-data/make-fixture.ts STRATA VERSION LEVEL [cluster | defaults]
// STRATA is packages/cli/bin/strata.js in a built clone of the release, and LEVEL its feature level.
// "cluster" takes three brokers instead of one, and "defaults" stores only earlier-defaults.ts.
import assert from "node:assert/strict";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { hostname, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type { Stratalog } from "@stratalog/client";
import type { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { segmentsWith } from "../../kit/observers/segment-files.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";
import { writeEarlierDefaults } from "./earlier-defaults.ts";
import { FEATURE_WRITERS } from "./feature-writers.ts";
import {
  bucketOf,
  contentsOf,
  dataOf,
  FIXTURES_FOLDER,
  MADE_AT_MS,
  PASSWORD,
  planCluster,
} from "./fixture.ts";
import { encodeImage, type ImageEntry, readFolder } from "./folder-image.ts";

const UPLOADS_SOON = { "remote.upload.interval.ms": "1000" };
const ARCHIVED = { "remote.storage.enable": "true", ...UPLOADS_SOON };
/** LevelDB's diagnostic logs, and the random bytes that reserve room on the disk. */
const LEFT_OUT = /(?:^|\/)(?:LOG|LOG\.old|ballast)$/;
const IMAGE_BYTES_MAX = 150 * 1024;

const [given = "", version, levelText, kind] = process.argv.slice(2);
const [level, brokers] = [Number(levelText), kind === "cluster" ? 3 : 1];
const program = resolve(given);
assert(level >= 1, "usage: STRATA VERSION LEVEL [cluster | defaults]");
const sdkFolder = join(program, "../../../client");
const require = createRequire(import.meta.url);
const shiftMs = require("./shifted-clock.cjs").setClock(MADE_AT_MS);

async function connectReleased({ addresses }: ProcessCluster, options = {}): Promise<Stratalog> {
  const bundle = join(sdkFolder, "lib/index.cjs");
  // 0.1.0 was shipped without a bundle.
  const sdk = existsSync(bundle)
    ? require(bundle)
    : await import(pathToFileURL(join(sdkFolder, "dist/index.js")).href);
  return sdk.connect({ brokers: addresses, ...options });
}

/** Waits until the bucket has every record of `topics`, and a backup of all metadata and offsets. */
async function awaitBackup(cluster: ProcessCluster, log: Stratalog, topics: readonly string[]) {
  await log.admin().createTopic({ name: "last", partitions: 1, config: ARCHIVED });
  for (const topic of topics) {
    await eventually(`the upload of ${topic}`, async () => {
      const partitions = await log.admin().describeTopicArchive(topic);
      return partitions.every(({ pendingBytes }) => pendingBytes === 0);
    });
  }
  const from = pathToFileURL(bucketOf(cluster)).href;
  const args = [program, "cluster", "restore", "--from", from, join(cluster.directory, "unused")];
  let plan = "";
  const isBackedUp = async () => {
    plan = (await new RunningProgram(process.execPath, args).finished).stdout;
    return plan.includes("last/0");
  };
  await eventually(() => `a backup:\n${plan}`, isBackedUp, { pollMs: 3 * COMMAND_POLL_MS });
}

/** Uses every feature of the release. Returns the description of what must be there. */
async function writeFeatures(cluster: ProcessCluster) {
  const log = await connectReleased(cluster);
  const [archived, local]: string[][] = [[], []];
  const writing = {
    log,
    level,
    logIn: (user: string) => connectReleased(cluster, { auth: { user, password: PASSWORD } }),
    async create(name: string, config = {}, partitions = 1) {
      (level >= 3 ? archived : local).push(name);
      await log
        .admin()
        .createTopic({ name, partitions, config: { ...(level >= 3 && ARCHIVED), ...config } });
    },
    async createPlain(name: string) {
      archived.push(name);
      await log.admin().createTopic({ name, partitions: 1, config: UPLOADS_SOON });
    },
    async createLocal(name: string, own = {}) {
      local.push(name);
      const config = { ...(level >= 11 && { "remote.storage.enable": "false" }), ...own };
      await log.admin().createTopic({ name, partitions: 1, config });
    },
    hasCompressedSegment: async (topic: string) =>
      (await segmentsWith(dataOf(cluster, 1), `${topic} 0 `)).some((each) => each.isCompressed),
  };
  const features = {};
  await Promise.all(
    Object.entries(FEATURE_WRITERS).map(async ([name, writer]) => {
      if (level < writer.fromLevel || level > (writer.toLevel ?? level)) return;
      features[name] = true;
      features[name] = (await writer.write(writing)) ?? true;
    }),
  );
  if (level >= 3) await awaitBackup(cluster, log, archived);
  const topics = {};
  // A replay would wait for the open transaction in the ledger.
  for (const name of [...archived, ...local].filter((each) => each !== "ledger").toSorted()) {
    topics[name] = { ...(await contentsOf(log, name)), isArchived: archived.includes(name) };
  }
  // These records come after the last checkpoint, so a kill leaves them for the recovery to find.
  await writing.createLocal("newest");
  const producer = log.producer({ compression: "none" });
  for (const size of [10, 100_000, 10])
    await producer.send({ topic: "newest", value: "x".repeat(size) });
  topics["newest"] = { ...(await contentsOf(log, "newest")), isArchived: false };
  return { features, topics };
}

async function imageOf(cluster: ProcessCluster, ending: string): Promise<ImageEntry[]> {
  const entries = await readFolder(bucketOf(cluster), `${ending}/bucket`, LEFT_OUT);
  for (const { plan } of cluster.brokers) {
    entries.push(
      ...(await readFolder(dataOf(cluster, plan.id), `${ending}/broker-${plan.id}`, LEFT_OUT)),
    );
  }
  return entries.map((entry) => ({
    ...entry,
    file: entry.file && { ...entry.file, changedMs: entry.file.changedMs + shiftMs },
  }));
}

function checkAnonymous(entries: readonly ImageEntry[]): void {
  const texts = [`${tmpdir()}/`, join(program, "../../../.."), hostname()];
  // A very short host name is in any binary file by chance.
  for (const text of texts.filter(({ length }) => length >= 4)) {
    const paths = entries.filter(({ file }) => file?.bytes.includes(text)).map(({ path }) => path);
    assert.deepEqual(paths, [], `these files contain ${text}`);
  }
}

const cluster = await planCluster({ brokers, level });
try {
  mkdirSync(bucketOf(cluster));
  for (const broker of cluster.brokers) broker.program = program;
  await cluster.startAll();
  const written =
    kind === "defaults"
      ? await writeEarlierDefaults(cluster, (options) => connectReleased(cluster, options))
      : await writeFeatures(cluster);
  const description = { version, level, brokers, ...written };
  // A frozen broker's files are what a kill at that moment would leave.
  for (const broker of cluster.brokers) broker.signal("SIGSTOP");
  await delay(500);
  const entries = await imageOf(cluster, "killed");
  for (const broker of cluster.brokers) broker.signal("SIGCONT");
  for (const code of await Promise.all(cluster.brokers.map((broker) => broker.stop()))) {
    assert.equal(code, 0);
  }
  entries.push(...(await imageOf(cluster, "stopped")));
  checkAnonymous(entries);
  const image = encodeImage(entries);
  assert(image.length <= IMAGE_BYTES_MAX, `the fixture has ${image.length} bytes`);
  const name = join(FIXTURES_FOLDER, kind === undefined ? version : `${version}-${kind}`);
  writeFileSync(`${name}.br`, image);
  writeFileSync(`${name}.json`, `${JSON.stringify(description, undefined, 2)}\n`);
  console.log(`${name}.br has ${image.length} bytes`);
} finally {
  await cluster[Symbol.asyncDispose]();
}
// The client was left open, so that its locks, members and transactions are in the fixture.
process.exit(0);
