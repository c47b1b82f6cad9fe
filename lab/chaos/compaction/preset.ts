import { deepStrictEqual } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { SeededRandom } from "@stratalog/base";
import { readEventFile } from "@stratalog/cli";
import { MemorySnapshotStore } from "@stratalog/client";
import { KILLS, MOVES } from "../faults.ts";
import type { Load, Preset, Run } from "../run.ts";
import { historyRounds, randomRounds, type Round } from "./changes.ts";
import { COMPACTED, FULL, PARTITIONS, TwinTopics } from "./twin-topics.ts";

const FAULT_AFTER_MS_MAX = 1_500;
const READ_PAUSE_MS = 200;

/** Without a file the changes are random. With one, the views must also equal git's trees. */
export const compaction: Preset = async (_dice, { file, seed, rounds: count }) => {
  const faults = [...KILLS, ...MOVES];
  const rounds =
    file === undefined
      ? randomRounds(new SeededRandom(seed), count ?? faults.length)
      : historyRounds(await readEventFile(file));
  const settings = { "log.cleaner.backoff.ms": 100, "wal.checkpoint.interval.ms": 300 };
  return { settings, faults, roundCount: rounds.length, open: (run) => open(run, rounds) };
};

async function open(run: Run, rounds: readonly Round[]): Promise<Load> {
  const [topics, store] = [new TwinTopics(run.client), new MemorySnapshotStore()];
  await topics.create();
  const live = await topics.view(COMPACTED);
  return {
    topics: [COMPACTED],
    async round(strike, round) {
      const { changes, expected } = rounds.at(round) ?? { changes: [] };
      const struck = delay(run.random.below(FAULT_AFTER_MS_MAX)).then(strike);
      const work = Promise.all([struck, topics.write(changes, run.random)]);
      while (!(await Promise.race([work, delay(READ_PAUSE_MS, false)]))) {
        await Promise.all([live.refresh(), topics.view(COMPACTED)]);
        topics.check(live);
      }
      const full = new Map(await topics.view(FULL));
      const resumed = await topics.view(COMPACTED, store);
      await live.refresh();
      for (const view of [live, resumed, await topics.view(COMPACTED), expected ?? full]) {
        deepStrictEqual(new Map(view), full);
      }
      run.say(`${full.size} keys are in ${await topics.countLeft()} records`);
    },
    async check() {
      // The last record of a partition stays even when it is a tombstone.
      const isCompact = async () => (await topics.countLeft()) <= live.size + PARTITIONS;
      await run.until("only live keys are left", isCompact);
      await topics.view(COMPACTED);
      return { "views that equal a fold of all written records": topics.checkedViewCount };
    },
  };
}
