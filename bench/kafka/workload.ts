import { percentilesOf } from "../canonical/task.ts";
import { CpuMeter } from "../process-cpu.ts";
import type { LoadClient } from "./load-client.ts";
import { type Codec, type Step, wordsOf } from "./step.ts";
import { PARTITION_COUNT, type Target, temporaryTopic } from "./target.ts";

/** Values by the name of their figure. */
export type Measured = Record<string, number>;

/** A client on a cluster. */
export interface Pairing {
  readonly client: LoadClient;
  readonly target: Target;
  /** The largest batch of Kafka's clients. */
  readonly batchBytes: number;
}

/** What is sent to a topic, and how it is read afterwards. */
export interface Work {
  readonly phase: "sendBatch" | "send" | "enqueue";
  readonly valueBytes: number;
  readonly codec: Codec;
  readonly partitionCount: number;
  readonly reads: readonly ("replay" | "group" | "groupRun")[];
}

/** How long a step took, and how many records it had. */
export interface Done {
  readonly elapsedMs: number;
  readonly recordCount: number;
}

/** A step with its processor time for each record. */
export interface Cost extends Done {
  readonly clientUs: number;
  readonly brokersUs: number;
}

/** Sends to a topic for some time. The topic must be new if the work has reads. */
export async function measureWork(
  pairing: Pairing,
  topic: string,
  { reads, ...work }: Work,
  durationMs: number,
): Promise<Partial<Record<Step["phase"], Cost>>> {
  const { client, target, batchBytes } = pairing;
  const step = { ...work, bootstrap: target.bootstrap, topic, batchBytes };
  const measure = (phase: Step["phase"], amount: number): Promise<Cost> =>
    costOf([client], target, () => runStep(client, { ...step, phase, amount }));
  const cost = await measure(work.phase, durationMs);
  const read = (phase: Step["phase"]): Promise<Cost> => measure(phase, cost.recordCount);
  const costs = { [work.phase]: cost };
  // The first read competes with the writes that producing left behind: it does not count.
  if (reads[0] !== undefined) await read(reads[0]);
  for (const phase of reads) costs[phase] = await read(phase);
  return costs;
}

/** The figures of a step, under its title. */
export function figuresOf(title: string, cost: Cost): Measured {
  const perSecond = (cost.recordCount * 1_000) / cost.elapsedMs;
  return { [`${title}, records/s`]: perSecond, ...cpuFiguresOf(title, cost) };
}

function cpuFiguresOf(title: string, { clientUs, brokersUs }: Cost): Measured {
  return {
    [`${title}, client's CPU µs a record`]: clientUs,
    [`${title}, brokers' CPU µs a record`]: brokersUs,
  };
}

/** Sends 1,000 records a second to a consumer. The first half warms up and does not count. */
export async function measureLatency(pairing: Pairing, recordCount: number): Promise<Measured> {
  const { client, target, batchBytes } = pairing;
  await using topic = await temporaryTopic(target);
  const step: Step = {
    phase: "latency",
    bootstrap: target.bootstrap,
    topic: topic.name,
    valueBytes: 1_024,
    amount: recordCount,
    codec: "none",
    partitionCount: PARTITION_COUNT,
    batchBytes,
  };
  let timesMs: number[] = [];
  const cost = await costOf([client], target, async () => {
    timesMs = await client.ask(...wordsOf(step));
    return { elapsedMs: recordCount, recordCount };
  });
  const { p50, p99 } = percentilesOf(timesMs.slice(timesMs.length / 2));
  const title = "1,000/s, end to end";
  return { [`${title} p50, ms`]: p50, [`${title} p99, ms`]: p99, ...cpuFiguresOf(title, cost) };
}

/** Runs a step of any phase but `latency`. */
export async function runStep(client: LoadClient, step: Step): Promise<Done> {
  const [elapsedMs = 0, recordCount = 0] = await client.ask(...wordsOf(step));
  return { elapsedMs, recordCount };
}

/** The processor time that the clients together, and the brokers together, use during `run`. */
export async function costOf(
  clients: readonly LoadClient[],
  target: Target,
  run: () => Promise<Done>,
): Promise<Cost> {
  const meters = [new CpuMeter(clients), target.meter];
  const usedSeconds = () =>
    Promise.all(meters.map(async (meter) => (await meter.read()).brokersSeconds));
  const before = await usedSeconds();
  const done = await run();
  const [clientUs = 0, brokersUs = 0] = (await usedSeconds()).map((seconds, at) => {
    return ((seconds - (before[at] ?? 0)) * 1e6) / done.recordCount;
  });
  return { ...done, clientUs, brokersUs };
}
