import { cp } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { NumberedLoad } from "../../test/kit/loads/numbered-load.ts";
import { Operator } from "../../test/kit/strata/operator.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { checkEndState } from "./end-state.ts";
import { StepWatch } from "./step-watch.ts";
import { TOPIC, type Scenario, secondsOf } from "./trial.ts";

const SIGNALS = ["SIGINT", "SIGTERM"] as const;

const SETTINGS = {
  "wal.file.bytes": 32 * 1024 * 1024,
  "wal.checkpoint.interval.ms": 5_000,
  "segment.bytes": 4 * 1024 * 1024,
  "repair.keep.files.ms": 200,
} as const;

const PARTITION_COUNT = 12;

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
