import { percentilesOf } from "../canonical/task.ts";
import { CpuMeter } from "../process-cpu.ts";
import type { LoadClient } from "./load-client.ts";
import { type Target, temporaryTopic } from "./target.ts";

/** Values by the name of their figure. */
export type Measured = Record<string, number>;

/** Records of one size. */
export interface Volume {
  readonly valueBytes: number;
  readonly recordCount: number;
}

/** A replay can take a fraction of a second, so it is repeated until this time has passed. */
const REPLAY_MS_MIN = 800;

/** Fills a new topic and replays it. */
export async function measureRates(
  client: LoadClient,
  target: Target,
  volume: Volume,
): Promise<Measured> {
  const { bootstrap, meter } = target;
  const { valueBytes } = volume;
  await using topic = await temporaryTopic(target);
  const measured: Measured = {};
  for (const phase of ["produce", "replay"] as const) {
    const before = await meter.read();
    let [elapsedMs, recordCount] = [0, 0];
    do {
      const [stepMs = 0] = await client.run({ phase, bootstrap, topic: topic.name, ...volume });
      elapsedMs += stepMs;
      recordCount += volume.recordCount;
    } while (phase === "replay" && elapsedMs < REPLAY_MS_MIN);
    const { brokersSeconds } = CpuMeter.between(before, await meter.read());
    const name = `${phase} ${valueBytes} B`;
    measured[`${name}, records/s`] = (recordCount * 1000) / elapsedMs;
    measured[`${name}, brokers' CPU s/100 MB`] =
      (brokersSeconds * 1e8) / (recordCount * valueBytes);
  }
  return measured;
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
