/**
 * The CPU time of the main jobs through each interface, at two sizes: `npm run bench -- interfaces`.
 * A row that is far above the SDK's, or whose cost for a record grows with the size, is worth a
 * profile. It needs Linux.
 *
 *   --events 200000  the larger number of events; the smaller is a tenth
 *   --rows ""        only the rows whose names match this regular expression
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, open, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { connect } from "@stratalog/client";
import { connect as connectOverHttp } from "@stratalog/client/fetch";
import kafkajs from "kafkajs";
import { refuse, toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { GatewayProcess } from "../../test/kit/http/gateway-process.ts";
import { localEnvironment, STRATA } from "../../test/kit/strata/strata-program.ts";
import { PRODUCTION_SETTINGS } from "../canonical/run.ts";
import { markdownTable } from "../kafka/comparison.ts";
import { cpuSecondsOf } from "../process-cpu.ts";
import { shown, whole } from "../report/figure.ts";
import { describeMachine, machine } from "../report/machine.ts";
import type { Interfaces, Job } from "./job.ts";
import { READ_JOBS } from "./read-jobs.ts";
import { prepareWorkload, type Workload } from "./workload.ts";
import { WRITE_JOBS } from "./write-jobs.ts";

const options = toolOptions({ events: 200_000, rows: "" });
const sizes = [Math.ceil(options.events / 10), options.events];
const jobs = [...WRITE_JOBS, ...READ_JOBS].filter(({ name }) =>
  new RegExp(options.rows).test(name),
);
if (jobs.length === 0) refuse(`no row matches ${options.rows}`);

const folder = await mkdtemp(join(tmpdir(), "interfaces-"));
const archiveUrl = pathToFileURL(await mkdtemp(join(folder, "archive-"))).href;
const settings = {
  ...PRODUCTION_SETTINGS,
  "log.cleaner.backoff.ms": 1_000,
  "remote.storage.url": archiveUrl,
  "remote.storage.default": "false",
};
await using cluster = await ProcessCluster.start({ brokers: 1, servesKafka: true, settings });
await using other = await ProcessCluster.start({ brokers: 1, settings: PRODUCTION_SETTINGS });
await using gateway = await GatewayProcess.start(["--brokers", cluster.addresses.join()]);
await using log = connect({ brokers: cluster.addresses });

/** The output goes to a file, so that reading it costs this process nothing meanwhile. */
async function strata(...words: string[]): Promise<number> {
  const path = join(folder, "output");
  await using output = await open(path, "w");
  const env = { ...localEnvironment(), STRATALOG_BROKERS: cluster.addresses.join() };
  const child = spawn(process.execPath, [STRATA, ...words], {
    env,
    stdio: ["ignore", output.fd, "pipe"],
  });
  const [errors, [code]] = await Promise.all([
    child.stderr && text(child.stderr),
    once(child, "close"),
  ]);
  if (code !== 0) throw new Error(`strata ${words.join(" ")} failed: ${errors}`);
  const printed = await readFile(path);
  let lineCount = 0;
  for (let at = printed.indexOf("\n"); at >= 0; at = printed.indexOf(0x0a, at + 1)) lineCount++;
  return lineCount;
}

process.env["KAFKAJS_NO_PARTITIONER_WARNING"] = "1";
const interfaces: Interfaces = {
  log,
  web: connectOverHttp({ url: `http://127.0.0.1:${gateway.port}` }),
  kafka: new kafkajs.Kafka({ brokers: cluster.kafkaAddresses, logLevel: kafkajs.logLevel.NOTHING }),
  strata,
  importFlags: ["--from", cluster.kafkaAddresses.join(), "--brokers", other.addresses.join()],
  archiveUrl,
};

/** The CPU seconds of the caller, of the brokers and of the gateway. */
async function readCpu(): Promise<readonly number[]> {
  const pids = [process.pid, cluster.broker(1).pid, other.broker(1).pid, gateway.pid];
  const [caller = 0, first = 0, second = 0, http = 0] = await Promise.all(pids.map(cpuSecondsOf));
  return [caller, first + second, http];
}

async function measure(job: Job, workload: Workload) {
  await job.prepare?.(interfaces, workload);
  const before = await readCpu();
  const count = await job.run(interfaces, workload);
  const micros = (await readCpu()).map(
    (seconds, at) => (1e6 * (seconds - (before[at] ?? 0))) / count,
  );
  return { micros, total: micros.reduce((sum, each) => sum + each) };
}

const results = new Map(jobs.map((job) => [job, [] as Awaited<ReturnType<typeof measure>>[]]));
for (const size of sizes) {
  const workload = await prepareWorkload(log, size, folder);
  for (const [job, measured] of results) measured.push(await measure(job, workload));
}
const rows = [...results]
  .toSorted(([a], [b]) => a.name.localeCompare(b.name, "en"))
  .map(([{ name }, measured]) => [
    name,
    ...measured.map(({ total }) => shown(total)),
    measured.at(-1)?.micros.map(shown).join(" + ") ?? "",
  ]);
const headings = [
  "job",
  ...sizes.map((size) => `${whole(size)} events`),
  "caller + brokers + gateway",
];
process.stdout.write(`${describeMachine(machine())}\nCPU µs for each record or entity\n\n`);
process.stdout.write(`${markdownTable(headings, rows)}\n`);
