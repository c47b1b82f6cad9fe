import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { type Admin, connect } from "@stratalog/client";
import { NumberedLoad } from "../../test/integration/numbered-load.ts";
import { Operator } from "../../test/integration/operator.ts";
import {
  ProcessCluster,
  type ProcessClusterOptions,
} from "../../test/integration/process-cluster.ts";
import { repositoryRoot } from "../../test/skips.ts";
import { checkEndState } from "./end-state.ts";
import { StepWatch } from "./step-watch.ts";

export const TOPIC = "orders";
const PARTITION_COUNT = 12;
export const RATE_SHARE_MIN = 0.7;
const SIGNALS = ["SIGINT", "SIGTERM"] as const;
const SETTINGS = {
  "wal.file.bytes": 32 * 1024 * 1024,
  "wal.checkpoint.interval.ms": 5_000,
  "segment.bytes": 4 * 1024 * 1024,
  "repair.keep.files.ms": 200,
} as const;

/** A cluster under load, and the means to change and to watch it. */
export interface Trial {
  readonly cluster: ProcessCluster;
  readonly admin: Admin;
  readonly operator: Operator;
  readonly load: NumberedLoad;
  readonly steps: StepWatch;
}

/** What is done to a cluster. */
export interface Scenario extends ProcessClusterOptions {
  /** Records in each partition before it begins. */
  readonly recordsEach: number;
  run(trial: Trial): Promise<void>;
}

/** Runs a scenario on a cluster of its own, and checks its end. Resolves with whether all held. */
export async function runTrial(
  name: string,
  scenario: Scenario,
  recordsPerSecond: number,
): Promise<boolean> {
  console.log(`\n== ${name}`);
  const startMs = Date.now();
  const settings = { ...SETTINGS, ...scenario.settings };
  await using cluster = await ProcessCluster.start({ ...scenario, settings });
  const interrupt = (): void =>
    void cluster[Symbol.asyncDispose]().finally(() => process.exit(130));
  for (const signal of SIGNALS) process.on(signal, interrupt);
  using steps = new StepWatch();
  for (const broker of cluster.brokers) steps.follow(broker);
  // The clients get the address of broker 1 alone, which some scenarios decommission.
  const client = connect({ brokers: [cluster.broker(1).address] });
  const admin = client.admin();
  const operator = new Operator(cluster, admin, (text) =>
    console.log(text.replaceAll(/^/gm, "    ")),
  );
  try {
    await admin.createTopic({ name: TOPIC, partitions: PARTITION_COUNT });
    const load = new NumberedLoad(client, {
      topic: TOPIC,
      partitionCount: PARTITION_COUNT,
      recordsPerSecond,
    });
    await load.start(scenario.recordsEach);
    const trial = { cluster, admin, operator, load, steps };
    await scenario.run(trial);
    await checkEndState(trial);
    console.log(`${name} holds (${secondsOf(Date.now() - startMs)})`);
    return true;
  } catch (error) {
    console.log(`${name} FAILED:`, error);
    await operator.run("cluster repairs").catch((failure: Error) => console.log(failure.message));
    for (const { logPath, plan } of cluster.brokers) {
      await cp(logPath, join(repositoryRoot, "test-results", "healing", `${name}-${plan.id}.log`));
    }
    return false;
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt);
    await client.close({ timeoutMs: 1_000 }).catch((error: Error) => console.log(error.message));
  }
}

/** Runs an action that moves replicas, and checks the producer's rate from first to last move. */
export async function whileCopiesMove(
  { load, steps }: Trial,
  what: string,
  action: () => Promise<unknown>,
): Promise<void> {
  const known = steps.lines.length;
  await action();
  await load.caughtUp();
  const timesOf = (step: string): number[] =>
    steps.lines
      .slice(known)
      .filter((line) => line.step === step)
      .map(({ atMs }) => atMs);
  const begun = timesOf("wanted");
  assert(begun.length > 0, `${what}: nothing moved`);
  const [fromMs, toMs] = [Math.min(...begun), Math.max(...timesOf("settled"))];
  const share = load.shareOfRate(fromMs, toMs);
  let lowest = share;
  for (let atMs = fromMs; atMs + 1_000 <= toMs; atMs += 100) {
    lowest = Math.min(lowest, load.shareOfRate(atMs, atMs + 1_000));
  }
  console.log(
    `${what}: ${begun.length} moves in ${secondsOf(toMs - fromMs)}; the producer kept ` +
      `${Math.round(100 * share)} % of its rate, ${Math.round(100 * lowest)} % in its worst second`,
  );
  assert(share >= RATE_SHARE_MIN, `${what}: the producer was too slow`);
}

export function secondsOf(durationMs: number): string {
  return `${(durationMs / 1000).toFixed(1)} s`;
}
