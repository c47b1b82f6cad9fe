/**
 * What this machine can do at all: `npm run bench -- bare-path [--rounds N]`.
 *
 * The canonical workload's bytes (see canonical.ts) go through three brokers, and in turn through
 * three Node processes that only pass them on over plain sockets, write and sync them: into one
 * file that is overwritten round and round, into that and a growing file, or into growing files
 * only. No gRPC, no Raft, no records, no offsets, nothing to read them with.
 */
import { toolOptions } from "../scripts/tool-options.ts";
import { median } from "../test/kit/observers/statistics.ts";
import { BareCluster, type BareStorage } from "./bare-path/bare-cluster.ts";
import { WARM_SECONDS } from "./canonical/latency-load.ts";
import { openLoopTimes } from "./canonical/open-loop.ts";
import { type PhaseRecord, runOnce, type Volumes } from "./canonical/run.ts";
import { type Percentiles, percentilesOf } from "./canonical/task.ts";
import { CpuMeter } from "./process-cpu.ts";
import { whole } from "./report/figure.ts";

const MB = 1_000_000;
const RECORD_BYTES = 1_024;
const TOTAL_BYTES = 400 * MB;
const WARM_BYTES = 320 * MB;
const RECORDS_PER_SECOND = 1_000;
const LATENCY_SECONDS = 10;

const CANONICAL: Volumes = {
  partitions: 12,
  sizes: [{ valueBytes: RECORD_BYTES, totalBytes: TOTAL_BYTES, warmBytes: WARM_BYTES }],
  latencySeconds: LATENCY_SECONDS,
};

interface Outcome {
  readonly recordsPerSecond: number;
  readonly cpuSecondsPer100Mb: number;
  readonly latencyMs: Percentiles;
}

async function throughBare(storage: BareStorage): Promise<Outcome> {
  await using cluster = await BareCluster.start(storage);
  const meter = new CpuMeter(cluster.processes);
  await cluster.stream(WARM_BYTES);
  const [before, startMs] = [await meter.read(), performance.now()];
  await cluster.stream(TOTAL_BYTES);
  const seconds = (performance.now() - startMs) / 1000;
  const { brokersSeconds, clientSeconds } = CpuMeter.between(before, await meter.read());
  return {
    recordsPerSecond: TOTAL_BYTES / RECORD_BYTES / seconds,
    cpuSecondsPer100Mb: ((brokersSeconds + clientSeconds) * 100 * MB) / TOTAL_BYTES,
    latencyMs: await latency(cluster),
  };
}

async function latency(cluster: BareCluster): Promise<Percentiles> {
  const warmCount = WARM_SECONDS * RECORDS_PER_SECOND;
  const count = warmCount + LATENCY_SECONDS * RECORDS_PER_SECOND;
  const payload = new Uint8Array(RECORD_BYTES).fill(7);
  const load = { count, perSecond: RECORDS_PER_SECOND };
  const times = await openLoopTimes(load, () => cluster.write(payload));
  return percentilesOf(times.slice(warmCount));
}

async function throughBrokers(run: number): Promise<Outcome> {
  const phases: PhaseRecord[] = [];
  await runOnce(run, CANONICAL, "open", (phase) => void phases.push(phase));
  const produced = phases.find(({ phase }) => phase === "produce");
  const timed = phases.find(({ phase }) => phase === "latency")?.result;
  if (produced?.result.kind !== "rate" || timed?.kind !== "latency") throw new Error("no figures");
  const { recordCount, elapsedMs, clientCpuSeconds, payloadBytes } = produced.result;
  const cpuSeconds = clientCpuSeconds + (produced.brokersCpuSeconds ?? 0);
  return {
    recordsPerSecond: (recordCount * 1000) / elapsedMs,
    cpuSecondsPer100Mb: (cpuSeconds * 100 * MB) / payloadBytes,
    latencyMs: timed.acknowledgedMs,
  };
}

function say(name: string, { recordsPerSecond, cpuSecondsPer100Mb, latencyMs }: Outcome): void {
  console.log(
    `${name.padEnd(16)} ${whole(recordsPerSecond).padStart(9)} records/s of 1 KiB   ` +
      `${cpuSecondsPer100Mb.toFixed(2)} CPU s/100 MB   at 1,000/s ` +
      `p50 ${latencyMs.p50.toFixed(2)} ms, p99 ${latencyMs.p99.toFixed(2)} ms`,
  );
}

function medians(outcomes: readonly Outcome[]): Outcome {
  const latency = (share: "p50" | "p99"): number =>
    median(outcomes.map(({ latencyMs }) => latencyMs[share]));
  return {
    recordsPerSecond: median(outcomes.map((one) => one.recordsPerSecond)),
    cpuSecondsPer100Mb: median(outcomes.map((one) => one.cpuSecondsPer100Mb)),
    latencyMs: { ...(outcomes[0] as Outcome).latencyMs, p50: latency("p50"), p99: latency("p99") },
  };
}

const { rounds } = toolOptions({ rounds: 3 });
const WAYS = {
  "bare, one file": () => throughBare("ring"),
  "bare, two files": () => throughBare("ring and segment"),
  "bare, kept once": () => throughBare("kept"),
  "three brokers": throughBrokers,
} as const;
const outcomes = new Map<string, Outcome[]>();
for (let round = 1; round <= rounds; round++) {
  for (const [name, take] of Object.entries(WAYS)) {
    const outcome = await take(round);
    outcomes.set(name, [...(outcomes.get(name) ?? []), outcome]);
    say(name, outcome);
  }
}
console.log("medians");
for (const [name, found] of outcomes) say(name, medians(found));
