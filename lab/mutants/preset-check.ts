// Runs the first seeds of a simulation of whole brokers, without a ledger.
import process from "node:process";
import { type PresetName, runPreset } from "../../test/kit/simulation/presets.ts";

const [preset, count] = process.argv.slice(2);

for (let seed = 1; seed <= Number(count); seed++) await runPreset(preset as PresetName, seed);
