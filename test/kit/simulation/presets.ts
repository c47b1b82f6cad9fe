import { clocksPreset } from "./clocks/clocks-preset.ts";
import { erasurePreset } from "./erasure/erasure-preset.ts";
import { followersPreset } from "./followers/followers-preset.ts";
import { mendingPreset } from "./mending/mending-preset.ts";
import { queuesPreset } from "./queues/queues-preset.ts";
import { runSimulation, type SimulationReport } from "./runner/run-simulation.ts";
import { streamsPreset } from "./streams/streams-preset.ts";
import { transfersPreset } from "./streams/transfers-preset.ts";
import { allPreset } from "./together/all-preset.ts";
import { transactionsPreset } from "./transactions/transactions-preset.ts";

/** Each draws the plan of a run, and is a level of `npm run lab -- raft-sim`. */
export const PRESETS = {
  all: allPreset,
  queues: queuesPreset,
  transactions: transactionsPreset,
  streams: streamsPreset,
  transfers: transfersPreset,
  followers: followersPreset,
  clocks: clocksPreset,
  mending: mendingPreset,
  erasure: erasurePreset,
};

export type PresetName = keyof typeof PRESETS;

export function runPreset(name: PresetName, seed: number): Promise<SimulationReport> {
  return runSimulation(PRESETS[name], seed);
}
