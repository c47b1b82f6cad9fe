import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { CodedError } from "@stratalog/client";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { type Step, STEPS } from "./step-watch.ts";
import { RATE_SHARE_MIN, type Scenario, secondsOf, TOPIC, type Trial } from "./trial.ts";

/** source: the broker that loses its replica. It is the first follower, which also serves the copy. */
export const VICTIMS = ["leader", "target", "source", "controller"] as const;
type Victim = (typeof VICTIMS)[number];

/** hit: killed after the step's line and before that of any later step. */
type Outcome = "hit" | "late" | "not reached";

/** Some steps last a millisecond, so a kill may come late; the cell is then tried again. */
const ATTEMPTS_MAX = 4;
/** A learner that is not held up has caught up before its leader checks again. */
const PAUSE_MS = 300;

/** One move for each step and victim; the victim is killed when a broker logs the step. */
export function kills(chosenSteps: readonly Step[], victims: readonly Victim[]): Scenario {
  return {
    brokers: 3,
    settings: {
      // The roles must stay as they were when the move began.
      "auto.replica.rebalance.enable": "false",
      "auto.leader.rebalance.enable": "false",
    },
    recordsEach: 20_000,
    async run(trial) {
      trial.steps.follow(await trial.operator.addBroker(4));
      const startMs = Date.now();
      const counts = { moves: 0, hits: 0 };
      printRow(["step", ...victims]);
      for (const step of chosenSteps) {
        const cells: string[] = [];
        for (const victim of victims) {
          let result = { outcome: "not reached", tookMs: 0 };
          for (let attempt = 0; attempt < ATTEMPTS_MAX && result.outcome !== "hit"; attempt++) {
            const partition = counts.moves++ % trial.load.options.partitionCount;
            result = await killDuringMove(trial, { step, victim, partition });
          }
          if (result.outcome === "hit") counts.hits++;
          cells.push(`${result.outcome}, ${secondsOf(result.tookMs)}`);
        }
        printRow([step, ...cells]);
      }
      const share = trial.load.shareOfRate(startMs, Date.now());
      console.log(
        `${counts.hits} of ${chosenSteps.length * victims.length} cells hit in ${counts.moves} ` +
          `moves; the producer kept ${Math.round(100 * share)} % of its rate`,
      );
      assert(share >= RATE_SHARE_MIN, "the producer was too slow");
    },
  };
}

function printRow(cells: readonly string[]): void {
  console.log(
    cells
      .map((cell) => cell.padEnd(20))
      .join("")
      .trimEnd(),
  );
}

interface Cell {
  readonly step: Step;
  readonly victim: Victim;
  readonly partition: number;
}

/** Resolves when the move is over, its old files are deleted, and the victim is back. */
async function killDuringMove(
  trial: Trial,
  cell: Cell,
): Promise<{ readonly outcome: Outcome; readonly tookMs: number }> {
  const { cluster, admin, steps, load } = trial;
  const { step, partition } = cell;
  const name = `${TOPIC}/${partition}`;
  const { roles, brokers } = await planMove(trial, cell);
  const victim = cluster.broker(roles[cell.victim]);
  const oldFiles = join(cluster.broker(roles.source).plan.directory, "data", "groups");
  const directoryCount = (await readdir(oldFiles)).length;
  const startMs = Date.now();
  let kill: { readonly atMs: number; readonly back: Promise<unknown> } | undefined;
  steps.onLine = (line) => {
    if (line.name !== name || kill !== undefined) return;
    if (line.step === step) {
      const gone = victim.kill();
      kill = {
        atMs: Date.now(),
        back: gone.then(() => victim.start()).catch((error: unknown) => error),
      };
    } else if (step === "catching-up" && line.step === "adding") {
      const target = cluster.broker(roles.target);
      target.signal("SIGSTOP");
      setTimeout(() => target.signal("SIGCONT"), PAUSE_MS);
    }
  };
  await admin.movePartition({ topic: TOPIC, partition, brokers }).catch((error: unknown) => {
    // The broker that should have answered may be the victim.
    if (kill === undefined || !CodedError.from(error).retriable) throw error;
  });
  await eventually(`${name} settles after ${JSON.stringify({ ...cell, roles })}`, async () => {
    const { replicas, move } = (await admin.describeTopic(TOPIC)).partitions[partition]!;
    const isSettled = move === undefined && replicas.join() === brokers.join();
    const isPending = step === "deleted" && kill === undefined;
    return isSettled && !isPending && (await readdir(oldFiles)).length < directoryCount;
  });
  steps.onLine = undefined;
  const tookMs = Date.now() - startMs;
  if (kill === undefined) return { outcome: "not reached", tookMs };
  assert.ifError(await kill.back);
  await load.caughtUp();
  const killedMs = kill.atMs;
  const before = steps.lines.filter(
    (line) => line.name === name && line.atMs >= startMs && line.atMs <= killedMs,
  );
  const isLate = before.some((line) => STEPS.indexOf(line.step) > STEPS.indexOf(step));
  return { outcome: isLate ? "late" : "hit", tookMs };
}

/** Waits until the cluster is whole, and chooses the brokers of the move. */
async function planMove({ admin, cluster }: Trial, { step, partition }: Cell) {
  let leader = 0;
  let controller = 0;
  await eventually("the cluster is whole", async () => {
    const replication = await admin.describeReplication();
    const described = await admin.describeCluster();
    leader = replication.partitions.find((each) => each.partition === partition)?.leader ?? 0;
    controller = described.controller ?? 0;
    if (replication.leaderlessCount + replication.underReplicatedCount > 0) return false;
    if (controller === 0 || described.brokers.some(({ isFenced }) => isFenced)) return false;
    return (await admin.describeRepairs()).brokers.every(({ state }) => state === "up");
  });
  const { replicas } = (await admin.describeTopic(TOPIC)).partitions[partition]!;
  const target = cluster.brokers.find(({ plan }) => !replicas.includes(plan.id))!.plan.id;
  // Only a leader that loses its replica hands over.
  const source = step === "handing-over" ? leader : replicas.find((id) => id !== leader)!;
  const brokers = replicas.map((id) => (id === source ? target : id));
  return { roles: { leader, target, source, controller }, brokers };
}
