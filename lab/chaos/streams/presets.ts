import { setTimeout as delay } from "node:timers/promises";
import { readBundledHistory, readEventFile } from "@stratalog/cli";
import { must } from "@stratalog/simulator";
import {
  BANK,
  BANK_TOPICS,
  type BankEvent,
  storedBatches,
} from "../../../test/kit/simulation/streams/bank-history.ts";
import { checkBank } from "../../../test/kit/simulation/streams/check-bank.ts";
import { checkStreams } from "../../../test/kit/simulation/streams/check-streams.ts";
import {
  ENTITIES,
  HOOKS,
  replayed,
  type StreamEvent,
} from "../../../test/kit/simulation/streams/stream-history.ts";
import { importHistory } from "../../../test/kit/observers/history-differences.ts";
import { KILLS } from "../faults.ts";
import type { Preset, Run } from "../run.ts";
import { compareKeys } from "./read-keys.ts";
import { Writers, type WritersPlan } from "./writers.ts";

const PROCESS_COUNT = 4;
const CALM_MS = 3_000;
const CALM_WRITES = 50;
const FAULTS = [...KILLS, "deleted index"];
const COVERED = ["declined", "duplicate", "shared batch", "state from a snapshot", "view changed"];
const READ_BY_KEY = "records that a read of their key returns as a replay does";
const INDEXED = { "index.keys": "true" };
const WINDOW = { "message.id.window.ms": "86400000" };
/** Each sealed segment ends a run, so that runs are written and merged all the time. */
const OFTEN = { "segment.ms": "1000" };

/** Each fault also kills a process of writers. */
async function startWriters<Event extends { type: string }>(run: Run, work: WritersPlan["work"]) {
  const writers = new Writers<Event>(run.cluster, run.options.seed, work);
  await Promise.all(Array.from({ length: PROCESS_COUNT }, () => writers.start()));
  const writeCount = (): number =>
    writers.events().filter(({ type }) => type === "appended" || type === "transferred").length;
  // On a busy machine, time alone does not ensure that a kill meets any writes.
  const progress = async (): Promise<void> => {
    const wanted = writeCount() + CALM_WRITES;
    await delay(CALM_MS);
    await run.until("the writers make progress", () => writeCount() >= wanted);
  };
  const round = async (strike: () => Promise<void>): Promise<void> => {
    await Promise.all([strike(), writers.kill().then(() => writers.start())]);
    await progress();
  };
  await progress();
  return { writers, writeCount, round };
}

/** Besides the writers' topics, one has the file changes of a repository, keyed by path. */
export const streams: Preset = (_dice, { file }) => ({
  faults: FAULTS,
  async open(run) {
    const [log, admin, config] = [run.client, run.client.admin(), { ...WINDOW, ...OFTEN }];
    const history = await (file === undefined ? readBundledHistory() : readEventFile(file));
    const small = { ...INDEXED, "segment.bytes": String(1024 * 1024) };
    await importHistory(log, history, { topic: "history", partitions: 3, config: small });
    await admin.createTopic({ name: ENTITIES, partitions: 2, config: { ...config, ...INDEXED } });
    await admin.createTopic({ name: HOOKS, partitions: 2, config });
    const { writers, writeCount, round } = await startWriters<StreamEvent>(run, "entities");
    const check = async () => {
      const events = await writers.finish();
      await run.stable(HOOKS);
      const [entities, hooks] = [await replayed(log, ENTITIES), await replayed(log, HOOKS)];
      checkStreams(events, { entities, hooks, logStarts: [0, 0], isCompacted: false });
      const repeats = events.filter((event) => event.type === "sent" && event.duplicate);
      const hasConflict = events.some(({ type }) => type === "conflict");
      must(hasConflict && repeats.length > 0, "the writers never met");
      const fileCount = await compareKeys(log, "history");
      must(fileCount === history.events.length, `only ${fileCount} file changes are stored`);
      return {
        "appends, none lost or doubled, with linearizable reads": writeCount(),
        "repeated message ids, none stored twice": repeats.length,
        [READ_BY_KEY]: fileCount + (await compareKeys(log, ENTITIES)),
      };
    };
    return { topics: [ENTITIES, HOOKS], round, check };
  },
});

export const transfers: Preset = () => ({
  faults: FAULTS,
  async open(run) {
    const log = run.client;
    for (const [name, config] of Object.entries(BANK_TOPICS)) {
      await log.admin().createTopic({ name, partitions: 1, config: { ...config, ...OFTEN } });
    }
    const { writers, writeCount, round } = await startWriters<BankEvent>(run, "transfers");
    const check = async () => {
      const counts = checkBank(await writers.finish(), await storedBatches(log));
      for (const name of COVERED) must(counts.has(name), `the run never had: ${name}`);
      return {
        "transfers that kept the sum constant, and overdrew no account": writeCount(),
        [READ_BY_KEY]: await compareKeys(log, BANK),
      };
    };
    return { topics: [BANK], round, check };
  },
});
