import { percentilesOf } from "../canonical/task.ts";
import { CpuMeter } from "../process-cpu.ts";
import { median } from "../report/figure.ts";
import type { LoadClient, Step } from "./load-client.ts";
import { type Target, temporaryTopic } from "./target.ts";

/** Values by the name of their figure. */
export type Measured = Record<string, number>;

/** Records of one size. */
export interface Volume {
  readonly valueBytes: number;
  readonly recordCount: number;
}

/**
 * Replays after the first one; their median counts. A replay takes a fraction of a second, which
 * one compilation in any JVM on the machine can double.
 */
const REPLAY_COUNT = 5;

/** Fills a new topic and replays it. */
export async function measureRates(
  client: LoadClient,
  target: Target,
  volume: Volume,
  replayCount = REPLAY_COUNT,
): Promise<Measured> {
  await using topic = await temporaryTopic(target);
  const load = { bootstrap: target.bootstrap, topic: topic.name, ...volume };
  const run = (phase: Step["phase"]) => measureStep(client, target.meter, { phase, ...load });
  const produce = await run("produce");
  // The first replay competes with the writes that producing left behind: it does not count.
  await run("replay");
  const replays: StepFigures[] = [];
  while (replays.length < replayCount) replays.push(await run("replay"));
  const size = `${volume.valueBytes} B`;
  return {
    [`produce ${size}, records/s`]: produce.rate,
    [`produce ${size}, brokers' CPU s/100 MB`]: produce.cpuSeconds,
    [`replay ${size}, records/s`]: median(replays.map(({ rate }) => rate)),
    [`replay ${size}, brokers' CPU s/100 MB`]: median(replays.map(({ cpuSeconds }) => cpuSeconds)),
  };
}

interface StepFigures {
  /** Records per second. */
  readonly rate: number;
  /** The brokers' processor time per 100 MB. */
  readonly cpuSeconds: number;
}

async function measureStep(client: LoadClient, meter: CpuMeter, step: Step): Promise<StepFigures> {
  const { recordCount, valueBytes } = step;
  const before = await meter.read();
  const [elapsedMs = 0] = await client.run(step);
  const { brokersSeconds } = CpuMeter.between(before, await meter.read());
  return {
    rate: (recordCount * 1000) / elapsedMs,
    cpuSeconds: (brokersSeconds * 1e8) / (recordCount * valueBytes),
  };
}

/** Sends 1,000 records a second to a consumer. The first half warms up and does not count. */
export async function measureLatency(
  client: LoadClient,
  target: Target,
  volume: Volume,
): Promise<Measured> {
  const { bootstrap } = target;
  await using topic = await temporaryTopic(target);
  const timesMs = await client.run({ phase: "latency", bootstrap, topic: topic.name, ...volume });
  const { p50, p99 } = percentilesOf(timesMs.slice(timesMs.length / 2));
  return { "1,000/s, end to end p50, ms": p50, "1,000/s, end to end p99, ms": p99 };
}
