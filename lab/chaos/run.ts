import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { CodedError, type Random, SeededRandom, silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { type Dice, must } from "@stratalog/simulator";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { start } from "../../test/kit/faults/broker-faults.ts";
import { QUICK_STRATA } from "../../test/kit/strata/strata-program.ts";
import { bundleSources } from "./bundle-sources.ts";
import { Network, type NetworkPlan } from "./network.ts";

/** One seed, its directory, and the options of the command line. */
export type RunOptions = { preset: string; seed: number; directory: string } & Flags & Values;
type Flags = Record<"source" | "one-address", boolean>;
type Values = Record<"rounds" | "patience" | "jobs" | "rate", number | undefined> &
  Record<"faults" | "outage" | "clients" | "file", string | undefined>;

export type Report = { readonly failure: string } | { readonly counts: Run["counts"] };
export type Preset = (dice: Dice, options: RunOptions) => ChaosPlan | Promise<ChaosPlan>;
export type Scene = {
  run: Run;
  victim: BrokerProcess;
  durationMs: number;
  dice: Dice;
  topic: string;
};
/** Each fault resolves when all processes run and are linked again. */
export type FaultTable = Readonly<Record<string, (scene: Scene) => Promise<unknown>>>;

/** What a preset draws for one seed. With the fault `move`, the cluster has a fourth broker. */
export interface ChaosPlan extends NetworkPlan {
  readonly settings?: Readonly<Record<string, string | number>>;
  readonly roundCount?: number;
  readonly durationsMs?: readonly number[];
  /** Creates the topics, and starts the clients. */
  open(run: Run, roundCount: number): Promise<Load>;
}

/** A preset's clients. A method rejects when a rule is broken. */
export interface Load {
  /** The topics whose leaders and replicas the faults aim at. */
  readonly topics: readonly string[];
  readonly faults?: FaultTable;
  /** Calls `strike` once, while the clients are at work. */
  round(strike: () => Promise<void>, round: number): Promise<void>;
  /** Waits for progress, while one broker stays unavailable. */
  outage?(): Promise<void>;
  /** Makes the last checks, and says how much of what was checked. */
  check(): Promise<Record<string, number>>;
}

/** Moved replicas stay where they are, and leaderships return soon after a fault. */
const SETTINGS = { "auto.replica.rebalance.enable": "false", "leader.rebalance.delay.ms": 1_000 };
const CHECK_MS = 250;
/** A run that reports no step for this long hangs. */
const SILENCE_MS_MAX = 20 * 60_000;

/** The cluster of one seed, and what its faults and clients share. */
export class Run {
  readonly options: RunOptions;
  readonly cluster: ProcessCluster;
  readonly network: Network;
  /** This client passes no proxy, and outlasts a restart of all brokers. */
  readonly client: Stratalog;
  readonly random: Random;
  readonly counts: [row: string, count: number][] = [];
  /** When the last fault ended, or Infinity during one. */
  calmSinceMs = 0;
  readonly #watchdog = setTimeout(() => must(false, "the run hangs"), SILENCE_MS_MAX);

  private constructor(options: RunOptions, cluster: ProcessCluster, network: Network) {
    [this.options, this.cluster, this.network] = [options, cluster, network];
    this.random = new SeededRandom(options.seed);
    const brokers = cluster.addresses;
    this.client = connect({ brokers, logger: silentLogger, requestTimeoutMs: 120_000 });
  }

  static async start(plan: ChaosPlan, options: RunOptions): Promise<Run> {
    const settings = { ...SETTINGS, ...plan.settings };
    const cluster = await ProcessCluster.create({
      brokers: 3,
      settings,
      parent: options.directory,
    });
    if (plan.faults.includes("move")) await cluster.add(4, []);
    const run = new Run(options, cluster, await Network.around(cluster, plan));
    const program = options.source ? await bundleSources() : QUICK_STRATA;
    for (const broker of cluster.brokers) broker.program = program;
    run.say(
      `starting ${cluster.brokers.length} brokers, whose clients connect ${plan.connects ?? "directly"}`,
    );
    await start(...cluster.brokers);
    return run;
  }

  note(text: string): void {
    appendFileSync(
      join(this.options.directory, "run.log"),
      `${new Date().toISOString()} ${text}\n`,
    );
  }

  say(text: string): void {
    this.#watchdog.refresh();
    this.note(text);
    console.log(`seed ${this.options.seed} ${process.uptime().toFixed(0).padStart(4)} s  ${text}`);
  }

  count(section: "Faults" | "Checked" | "Seeds", what: string, count = 1): void {
    if (count > 0) this.counts.push([`${section}\t${what}`, count]);
  }

  checkBrokers(): void {
    for (const { isRunning, plan } of this.cluster.brokers)
      must(isRunning, `broker ${plan.id} has ended by itself`);
  }

  /** Waits until there are no problems. A call that may succeed later counts as one. */
  async reach(problems: () => Promise<readonly string[]> | readonly string[], leastMs = 0) {
    const patience = Math.max(this.options.patience ?? 180, leastMs / 1_000);
    for (const untilMs = performance.now() + 1_000 * patience; ; await delay(CHECK_MS)) {
      const isLast = performance.now() > untilMs;
      const found = await (async () => problems())().catch((error: unknown) => {
        const mayPass =
          CodedError.is(error) && (error.retriable || error.code === "OFFSET_OUT_OF_RANGE");
        if (!mayPass) throw error;
        return [error.message];
      });
      if (found.length === 0) return;
      must(!isLast, `after ${patience} s, ${found.slice(0, 3).join("; ")}`);
    }
  }

  until(what: string, holds: () => Promise<boolean> | boolean): Promise<void> {
    return this.reach(async () => ((await holds()) ? [] : [`the run still waits until ${what}`]));
  }

  stable(topic: string): Promise<void> {
    return this.until(`the transactions of ${topic} have ended`, async () => {
      const ends = await this.client.admin().describeEnds(topic);
      return ends.every(({ stableOffset, endOffset }) => stableOffset === endOffset);
    });
  }

  /** Waits until every replica is in sync. Warnings do not count, since load delays erasures. */
  healthy(): Promise<void> {
    this.checkBrokers();
    return this.reach(async () => {
      const {
        partitions: _,
        warnings: __,
        dangers: ___,
        ...rest
      } = await this.client.admin().describeReplication();
      const troubles = Object.entries(rest).filter(([, found]) =>
        Array.isArray(found) ? found.length : found,
      );
      return troubles.map(([name, found]) => `the cluster has ${name}: ${JSON.stringify(found)}`);
    });
  }
}
