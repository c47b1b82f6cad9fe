import assert from "node:assert/strict";
import type { Admin } from "@stratalog/client";
import type { NumberedLoad } from "../../test/kit/loads/numbered-load.ts";
import type { Operator } from "../../test/kit/strata/operator.ts";
import type {
  ProcessCluster,
  ProcessClusterOptions,
} from "../../test/kit/clusters/process-cluster.ts";
import type { StepWatch } from "./step-watch.ts";

export const TOPIC = "orders";
export const RATE_SHARE_MIN = 0.7;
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
