import { spawnSync } from "node:child_process";
import process from "node:process";
import { whyLanguagesLack } from "../../scripts/tests/languages.mjs";
import { whyNoSmallDisk } from "../../test/kit/faults/small-disk.ts";
import { isKubernetesInstalled } from "../../test/kit/outside/kubernetes/programs.ts";
import { whyNoCuts } from "../power-cut/cut-disk.ts";
import { allLevels } from "../raft-sim/levels.ts";

/** A short run of one of the lab's programs. */
export interface BriefRun {
  /** The words after `npm run lab --`. */
  readonly command: string;
  /** Why this machine cannot run it, or undefined if it can. */
  readonly whyNot?: () => string | undefined;
}

/** Takes the place of the programs' limits on latency, which only a quiet machine can judge. */
const PATIENCE_MS = 30_000;
const CHAOS_PRESETS = "streams transfers queues transactions pipelines compaction stalls".split(
  " ",
);

/** Each level of the simulator for some minutes, and then every other program once. */
export function briefRuns(seed: number, minutes: number): readonly BriefRun[] {
  const anywhere = [
    ...allLevels().map(({ flags }) => `raft-sim${flags} --from ${seed} --minutes ${minutes}`),
    `explore --minutes ${minutes}`,
    `chaos --from ${seed} --minutes ${minutes}`,
    ...CHAOS_PRESETS.map((preset) => `chaos ${preset} --from ${seed} --rounds 4`),
    `fuzz --minutes ${minutes} --seed ${seed}`,
    "mutants handlers --only forgotten",
    `crash-matrix --states 300 --from ${seed}`,
    "bit-flips --stride 997",
    `rolled-back-disks --seeds 10 --from ${seed}`,
    `move-matrix --seeds 1 --step promoting --from ${seed}`,
    `cluster-histories --seeds 2 --from ${seed}`,
    `large-cluster --brokers 24 --partitions 600 --seed ${seed}`,
    "healing kills --steps promoting --victims leader --rate 1000",
    `rolling-restart --missed-mb 10 --limit-ms ${PATIENCE_MS}`,
    "soak --minutes 0.3 --interval 5 --stalled 10",
    "call-soak --calls 10000 --rounds 2",
    "topic-churn --topics 400 --rounds 2",
    `group-histories --histories 200 --from ${seed}`,
    "group-restart --members 3 --partitions 6 --restarts 2 --rate 200",
    "queues in-hand --jobs 100",
    "history-replay",
    `restore --runs 1 --seed ${seed}`,
    `access-timing --seed ${seed}`,
    `revocation --bar-ms ${PATIENCE_MS}`,
    "console-demo --minutes 0.1",
  ];
  return [
    ...anywhere.map((command) => ({ command })),
    { command: `power-cut --cuts 2 --seed ${seed}`, whyNot: whyNoCuts },
    { command: "archive --times 2", whyNot: whyNoSmallDisk },
    { command: "kafka-compare", whyNot: whyNoJava },
    { command: `kafka-compaction --seed ${seed}`, whyNot: whyNoJava },
    { command: "kafka-ecosystem connect", whyNot: whyNoJava },
    { command: `kubernetes --rate 100 --limit-ms ${PATIENCE_MS}`, whyNot: whyNoKubelet },
  ];
}

export function programOf({ command }: BriefRun): string {
  return command.replace(/ .*/, "");
}

function whyNoJava(): string | undefined {
  return whyLanguagesLack(["Java", "Maven"]);
}

function whyNoKubelet(): string | undefined {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "it needs Linux and root";
  if (!isKubernetesInstalled()) return "run `node scripts/install-kubernetes.mjs` first";
  return whyMissing("containerd", "runc", "ip", "iptables", "openssl");
}

function whyMissing(...programs: readonly string[]): string | undefined {
  const missing = programs.filter((name) => spawnSync(name, ["--version"]).error !== undefined);
  return missing.length === 0 ? undefined : `install ${missing.join(", ")}`;
}
