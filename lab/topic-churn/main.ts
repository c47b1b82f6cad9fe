/**
 * A test suite's worth of short-lived topics on one broker process:
 * `npm run lab -- topic-churn [--topics 10000] [--rounds 10]`, after `npm run build`.
 *
 * Eight clients create a topic each, write three records to it and delete it, again and again.
 * After each round it prints the broker's CPU time for a thousand topics, its memory after garbage
 * collections, and its files. CPU time and resident memory are measured only on Linux.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { formatBytes, silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { filesOf, useShortLivedTopics } from "../../test/kit/loads/short-lived-topics.ts";
import { footprintOf, WEIGHED_STRATA } from "../../test/kit/observers/footprint.ts";

/** The kernel's unit of CPU time in /proc/PID/stat. */
const TICKS_PER_SECOND = 100;

/** A broker's own defaults, in place of the test kit's smaller values. */
const DEFAULTS = { "wal.file.bytes": 64 * 1024 * 1024, "wal.checkpoint.interval.ms": 30_000 };

const { topics, rounds } = toolOptions({ topics: 10_000, rounds: 10 });
const length = Math.ceil(topics / rounds);

await using cluster = await ProcessCluster.create({ brokers: 1, settings: DEFAULTS });
const broker = cluster.broker(1);
broker.program = WEIGHED_STRATA;
await cluster.startAll();
await using log = connect({ brokers: cluster.addresses, logger: silentLogger });

const procFile = (name: string): Promise<string> =>
  readFile(`/proc/${broker.pid}/${name}`, "utf8").catch(() => "");

async function cpuSeconds(): Promise<number> {
  const [user, system] = (await procFile("stat")).replace(/.*\) /s, "").split(" ").slice(11);
  return (Number(user) + Number(system)) / TICKS_PER_SECOND;
}

async function sizes(): Promise<string> {
  const { dataBytes, bufferBytes, fileCount, logFileCount } = await footprintOf(broker);
  const residentBytes = 1_024 * Number(/VmRSS:\s+(\d+)/.exec(await procFile("status"))?.[1] ?? 0);
  const all = await filesOf(join(broker.plan.directory, "data"));
  const logs = await filesOf(join(broker.plan.directory, "data", "groups"));
  const deleted = await log.admin().listDeletedTopics();
  return (
    `heap ${formatBytes(dataBytes)}, buffers ${formatBytes(bufferBytes)}, ` +
    `resident ${formatBytes(residentBytes)}, disk ${formatBytes(all.diskBytes)} ` +
    `(logs ${formatBytes(logs.diskBytes)}), ${all.count} files, ` +
    `${fileCount + logFileCount} open, ${deleted.length} topics restorable`
  );
}

console.log(`at the start: ${await sizes()}`);
for (let round = 1; round <= rounds; round++) {
  const before = await cpuSeconds();
  await useShortLivedTopics(
    log,
    Array.from({ length }, (_, at) => `test-${round}-${at}`),
  );
  const seconds = (1_000 * ((await cpuSeconds()) - before)) / length;
  console.log(
    `${round * length} topics: ${seconds.toFixed(1)} s of CPU per 1000, ${await sizes()}`,
  );
}
