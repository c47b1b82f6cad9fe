import { present } from "@stratalog/base";
import {
  type CoreSimulationReport,
  type PartitionSimulationReport,
  type RaftSimulationReport,
  runArchiveSimulation,
  runCoreSimulation,
  runPartitionSimulation,
  runRaftSimulation,
} from "@stratalog/simulator";
import { packageFolder } from "../../scripts/packages.mjs";
import type { PresetName } from "../../test/kit/simulation/presets.ts";

/** One way to simulate Raft from a seed, for the command line. */
export interface SimulationLevel {
  /** Names it in the ledger; different levels' results say nothing about each other. */
  readonly name: string;
  /** Its words on the command line. */
  readonly flags: string;
  /** Seeds of one line in the ledger. */
  readonly chunkSeeds: number;
  /** Folders and files that it runs: a change there makes earlier results void. */
  readonly dependsOn: readonly string[];
  /** One run, described in a line. Throws `SimulationFailure`. */
  readonly run: (seed: number) => string | Promise<string>;
  /** Lines about what the runs so far have covered. */
  readonly covered?: () => readonly string[];
  /** What should happen in a long run, and has not. */
  readonly missed?: () => readonly string[];
}

const KERNEL = [
  "packages/tools/simulator/src/kernel",
  "packages/tools/simulator/src/raft/violation.ts",
];
const CORE = ["packages/raft-ts/src/core", "packages/formats/base/src/seeded-random.ts"];
const HOSTS = [
  ...["base", "log-store", "raft-ts", "raft-host"].map((name) => `${packageFolder(name)}/src`),
  ...["raft", "network", "members"].map((name) => `packages/tools/simulator/src/${name}`),
];

const core: SimulationLevel = {
  name: "core",
  flags: "",
  chunkSeeds: 1000,
  dependsOn: [...KERNEL, ...CORE, "packages/tools/simulator/src/raft-core"],
  run: (seed) => describeCore(runCoreSimulation({ seed })),
};

function hostLevel(storage: "memory" | "log-store", changesMembers: boolean): SimulationLevel {
  const members = changesMembers ? " --members" : "";
  return {
    name: `host ${storage}${members}`,
    flags: ` --level host${storage === "log-store" ? " --log-store" : ""}${members}`,
    chunkSeeds: 50,
    dependsOn: [...KERNEL, ...HOSTS],
    run: async (seed) => describeHosts(await runRaftSimulation({ seed, storage, changesMembers })),
  };
}

function partitionLevel(changesMembers: boolean): SimulationLevel {
  const members = changesMembers ? " --members" : "";
  return {
    name: `partition${members}`,
    flags: ` --level partition${members}`,
    chunkSeeds: 50,
    dependsOn: [
      ...KERNEL,
      ...HOSTS,
      "packages/formats/record-batch/src",
      "packages/log/partition/src",
      "packages/client/src/core",
      "packages/client/src/produce/core",
      "packages/tools/simulator/src/partition",
    ],
    run: async (seed) => describePartition(await runPartitionSimulation({ seed, changesMembers })),
  };
}

const compaction: SimulationLevel = {
  ...partitionLevel(false),
  name: "compaction",
  flags: " --level compaction",
  run: async (seed) => {
    const report = await runPartitionSimulation({ seed, compacts: true });
    const { roundCount, gapCount, copyCount } = present(report.compaction, "counts");
    return `${describePartition(report)}; ${roundCount} rounds, ${gapCount} gaps, ${copyCount} copies`;
  },
};

/** Sums what runs have covered. */
class CoverageSums {
  readonly #sums = new Map<string, { count: number; seedCount: number }>();

  add(covered: ReadonlyMap<string, number>): void {
    for (const [name, count] of covered) {
      const { count: before = 0, seedCount = 0 } = this.#sums.get(name) ?? {};
      this.#sums.set(name, { count: before + count, seedCount: seedCount + Math.sign(count) });
    }
  }

  lines(): readonly string[] {
    return Array.from(this.#sums, ([name, { count, seedCount }]) => {
      return `${String(count).padStart(8)} in ${String(seedCount).padStart(5)} seeds  ${name}`;
    });
  }

  /** What no run has had. */
  missed(): readonly string[] {
    return [...this.#sums].flatMap(([name, { count }]) => (count === 0 ? name : []));
  }
}

function archiveLevel(): SimulationLevel {
  const sums = new CoverageSums();
  const { dependsOn, chunkSeeds } = partitionLevel(false);
  const own = [
    "packages/features/archive/src",
    "packages/log/object-store/src",
    "packages/tools/simulator/src/archive",
  ];
  return {
    name: "archive",
    flags: " --level archive",
    chunkSeeds,
    dependsOn: [...dependsOn, ...own],
    run: async (seed) => {
      const { covered, eventCount, simulatedMs, digest, faults } = await runArchiveSimulation(seed);
      sums.add(covered);
      return (
        `seed ${seed}: ${eventCount} events, ${(simulatedMs / 1000).toFixed(1)} s simulated, ` +
        `${covered.get("record")} records, ${covered.get("object")} objects, ${digest} (${faults.join(" ")})`
      );
    },
    covered: () => sums.lines(),
    missed: () => sums.missed(),
  };
}

/** The presets of whole brokers, each with the counts that describe one of its runs. */
const BROKER_LEVELS: Record<PresetName, readonly string[]> = {
  all: ["record", "replay", "batch of a group", "repaired range"],
  queues: ["job", "done", "leader elected"],
  transactions: ["committed", "aborted", "unknown"],
  streams: ["appended", "read", "conflict", "duplicate id"],
  transfers: ["transferred", "declined", "duplicate", "unknown", "shared batch"],
  followers: ["read", "read from a follower during faults", "sent to the leader"],
  clocks: ["fault clock jump", "duplicate id", "retry", "expired lock"],
  mending: ["damaged frame", "repaired range", "crash in a repair"],
  erasure: ["mark", "erased record", "confirmation", "fault power cut"],
};

function brokerLevel(name: PresetName): SimulationLevel {
  const sums = new CoverageSums();
  return {
    name,
    flags: ` --level ${name}`,
    chunkSeeds: 50,
    dependsOn: ["packages", "test/kit/simulation"],
    run: async (seed) => {
      // Whole brokers take a second to load, which the other levels need not pay.
      const { runPreset } = await import("../../test/kit/simulation/presets.ts");
      const { covered, eventCount, simulatedMs } = await runPreset(name, seed);
      sums.add(covered);
      const outcomes = BROKER_LEVELS[name].map((one) => `${covered.get(one) ?? 0} ${one}`);
      const seconds = (simulatedMs / 1000).toFixed(1);
      return `seed ${seed}: ${eventCount} events, ${seconds} s simulated, ${outcomes.join(", ")}`;
    },
    covered: () => sums.lines(),
    // The queues also count coincidences that even a long run may lack.
    missed: () => (name === "queues" ? [] : sums.missed()),
  };
}

function yearLevel(): SimulationLevel {
  const sums = new CoverageSums();
  return {
    ...brokerLevel("all"),
    name: "year",
    flags: " --level year",
    run: async (seed) => {
      const { runYear } = await import("../../test/kit/simulation/year/run-year.ts");
      const { covered, eventCount, simulatedMs } = await runYear(seed);
      sums.add(covered);
      const days = Math.floor(simulatedMs / 86_400_000);
      return `seed ${seed}: ${eventCount} events, ${days} days simulated, ${covered.get("start")} starts`;
    },
    covered: () => sums.lines(),
    missed: () => sums.missed(),
  };
}

/** Every level, with each of its variants. */
export function allLevels(): readonly SimulationLevel[] {
  return [
    core,
    ...[false, true].flatMap((changesMembers) => [
      hostLevel("memory", changesMembers),
      hostLevel("log-store", changesMembers),
      partitionLevel(changesMembers),
    ]),
    compaction,
    archiveLevel(),
    ...Object.keys(BROKER_LEVELS).map((name) => levelOf({ level: name })),
    yearLevel(),
  ];
}

/** The level that a command line names; throws `RangeError` when it names none. */
export function levelOf(options: {
  readonly level?: string | undefined;
  readonly "log-store"?: boolean;
  readonly members?: boolean;
}): SimulationLevel {
  const isLogStore = options["log-store"] === true;
  const changesMembers = options.members === true;
  const name = options.level ?? (isLogStore || changesMembers ? "host" : "core");
  if (name === "host") return hostLevel(isLogStore ? "log-store" : "memory", changesMembers);
  if (name === "core" && !isLogStore) return core;
  if (name === "partition" && !isLogStore) return partitionLevel(changesMembers);
  if (name === "compaction" && !isLogStore) return compaction;
  if (name === "archive" && !isLogStore) return archiveLevel();
  if (name === "year" && !isLogStore) return yearLevel();
  if (name in BROKER_LEVELS && !isLogStore) return brokerLevel(name as PresetName);
  throw new RangeError(
    "--level is all, core, host, partition, compaction, queues, archive, transactions, streams, " +
      "transfers, followers, clocks, mending, erasure or year, and --log-store goes with host",
  );
}

function describeCore(report: CoreSimulationReport): string {
  const { seed, eventCount, committedCount, configurationCount, term, digest } = report;
  const seconds = (report.simulatedMs / 1000).toFixed(1);
  return (
    `seed ${seed}: ${eventCount} events, ${seconds} s simulated, ${committedCount} committed, ` +
    `${configurationCount} configurations, ${term} terms, ${digest}`
  );
}

function describeHosts(report: RaftSimulationReport): string {
  const { seed, eventCount, committedCount, digest, faults } = report;
  const seconds = (report.simulatedMs / 1000).toFixed(1);
  return (
    `seed ${seed}: ${eventCount} events, ${seconds} s simulated, ${committedCount} committed, ` +
    `${report.settledCount} changes settled, ${digest} (${faults.join(" ")})`
  );
}

function describePartition(report: PartitionSimulationReport): string {
  const { seed, eventCount, acknowledgedCount, readCount, digest, faults } = report;
  const seconds = (report.simulatedMs / 1000).toFixed(1);
  return (
    `seed ${seed}: ${eventCount} events, ${seconds} s simulated, ` +
    `${acknowledgedCount} batches acknowledged, ${readCount} read, ` +
    `${report.settledCount} changes settled, ${digest} (${faults.join(" ")})`
  );
}
