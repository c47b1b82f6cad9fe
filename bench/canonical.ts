/**
 * The canonical workload: `npm run bench [-- --quick] [-- --runs N]`. Three broker processes,
 * replication factor 3, synced on a majority, 12 partitions; one producer process that gets the
 * place of every record (`sendBatch` of 500), one consumer process that replays everything, and one process that
 * sends 1,000 records a second and reads them. All on this machine. Each run has a fresh cluster.
 * With `--access enforce` the load logs in as a user with rights by prefix.
 *
 * A line of JSON for each phase goes to standard error, the table to standard output.
 * Figures of a machine with other work are worth little: processor time per 100 MB
 * is in the table for that case.
 */
import process from "node:process";
import { toolOptions } from "../scripts/tool-options.ts";
import { type PhaseRecord, runOnce, type Volumes } from "./canonical/run.ts";
import { type Figure, table } from "./report/figure.ts";
import { describeMachine, machine } from "./report/machine.ts";

const MB = 1_000_000;

const FULL: Volumes = {
  partitions: 12,
  sizes: [
    { valueBytes: 1_024, totalBytes: 400 * MB, warmBytes: 320 * MB },
    { valueBytes: 100, totalBytes: 150 * MB, warmBytes: 50 * MB },
  ],
  latencySeconds: 10,
};
const QUICK: Volumes = {
  partitions: 12,
  sizes: [
    { valueBytes: 1_024, totalBytes: 80 * MB, warmBytes: 40 * MB },
    { valueBytes: 100, totalBytes: 30 * MB, warmBytes: 10 * MB },
  ],
  latencySeconds: 3,
};
const FULL_RUNS = 5;

function rateFigures(records: readonly PhaseRecord[], volumes: Volumes): readonly Figure[] {
  const figures: Figure[] = [];
  for (const phase of ["produce", "replay"] as const) {
    for (const { valueBytes } of volumes.sizes) {
      const found = records.filter((one) => one.phase === phase && one.valueBytes === valueBytes);
      const rates: number[] = [];
      const processorSeconds: number[] = [];
      for (const { result, brokersCpuSeconds } of found) {
        if (result.kind !== "rate") continue;
        rates.push(result.recordCount / (result.elapsedMs / 1000));
        const seconds = result.clientCpuSeconds + (brokersCpuSeconds ?? 0);
        processorSeconds.push((seconds * 100 * MB) / result.payloadBytes);
      }
      const name = `${phase} ${valueBytes} B`;
      figures.push({ name, unit: "records/s", values: rates });
      const unit = "CPU s/100 MB";
      figures.push({
        name: `${name}, all processes`,
        unit,
        values: processorSeconds,
      });
    }
  }
  return figures;
}

function latencyFigures(records: readonly PhaseRecord[]): readonly Figure[] {
  const figures: Figure[] = [];
  for (const [what, key] of [
    ["end to end", "endToEndMs"],
    ["acknowledged", "acknowledgedMs"],
  ] as const) {
    for (const share of ["p50", "p99", "p999"] as const) {
      const values = records.flatMap(({ result }) =>
        result.kind === "latency" ? [result[key][share]] : [],
      );
      figures.push({
        name: `1,000/s, ${what} ${share}`,
        unit: "ms",
        values,
      });
    }
  }
  return figures;
}

const options = toolOptions({ quick: false, runs: Number, access: "open" });
const { access } = options;
if (access !== "open" && access !== "enforce") {
  process.stderr.write("bench: --access takes open or enforce\n");
  process.exit(2);
}
const volumes = options.quick ? QUICK : FULL;
const runCount = Number(options.runs ?? (options.quick ? 1 : FULL_RUNS));
const where = machine();
const records: PhaseRecord[] = [];
for (let run = 1; run <= runCount; run++) {
  await runOnce(run, volumes, access, (record) => {
    records.push(record);
    process.stderr.write(`${JSON.stringify(record)}\n`);
  });
}
const figures = [...rateFigures(records, volumes), ...latencyFigures(records)];
const about = `${describeMachine(where)}, ${runCount} runs, access ${access}`;
process.stdout.write(`${about}\n\n${table(figures)}`);
