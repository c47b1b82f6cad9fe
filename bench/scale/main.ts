/**
 * How costs grow with size: `npm run bench -- scale [ROW...]`. Each row runs at a usual size and at
 * ten times it, on three new brokers with default settings and replication factor 3. Linux only.
 *
 *   producers    10 and 100 producers that write a burst
 *   members      50 and 500 members of one group
 *   clients      50 and 500 services that send, consume and work
 *   partitions   1,000 and 10,000 partitions
 *   distance     a client with a round trip of 30 and of 300 ms
 *
 * Options: --size N replaces the usual size.
 */
import process from "node:process";
import { chosen, refuse, toolOptions } from "../../scripts/tool-options.ts";
import { markdownTable } from "../kafka/comparison.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { measureClients } from "./clients.ts";
import { measureDistance } from "./distance.ts";
import { measureMembers } from "./members.ts";
import { measurePartitions } from "./partitions.ts";
import { measureProducers } from "./producers.ts";
import { type StepCost, Trial } from "./trial.ts";

const ROWS = {
  producers: { usualSize: 10, unit: "producers", measure: measureProducers },
  members: { usualSize: 50, unit: "members", measure: measureMembers },
  clients: { usualSize: 50, unit: "clients", measure: measureClients },
  partitions: { usualSize: 1_000, unit: "partitions", measure: measurePartitions },
  distance: { usualSize: 30, unit: "ms away", measure: measureDistance },
};
type RowName = keyof typeof ROWS;

const NAMES = Object.keys(ROWS) as RowName[];
const COLUMNS = ["Brokers' CPU time, s", "Growth", "Longest stall, ms", "Elapsed, s", "Result"];

async function costsOf(name: RowName, size: number): Promise<readonly StepCost[]> {
  process.stderr.write(`${size} ${ROWS[name].unit}\n`);
  await using trial = await Trial.create();
  await ROWS[name].measure(trial, size);
  return trial.costs;
}

function cellsOf(usual: StepCost, large: StepCost): string[] {
  const both = (show: (cost: StepCost) => string | undefined): string =>
    [usual, large].flatMap((cost) => show(cost) ?? []).join(" → ");
  return [
    usual.name,
    both(({ cpuSeconds }) => cpuSeconds.toFixed(1)),
    `${(large.cpuSeconds / usual.cpuSeconds).toFixed(1)} ×`,
    both(({ stallMs }) => (stallMs === 0 ? "none" : String(stallMs))),
    both(({ seconds }) => seconds.toFixed(1)),
    both(({ result }) => result),
  ];
}

const options = toolOptions({ size: Number }, NAMES.length);
if (options.size === 0 || !Number.isInteger(options.size ?? 1)) {
  refuse("--size takes a positive integer");
}
const tables: string[] = [];
for (const name of chosen(NAMES, options.words)) {
  const size = options.size ?? ROWS[name].usualSize;
  const [usual, large] = [await costsOf(name, size), await costsOf(name, 10 * size)];
  const rows = usual.map((cost, index) => cellsOf(cost, large[index] as StepCost));
  tables.push(markdownTable([`${size} → ${10 * size} ${ROWS[name].unit}`, ...COLUMNS], rows));
}
process.stdout.write(`${describeMachine(machine())}\n\n${tables.join("\n")}`);
