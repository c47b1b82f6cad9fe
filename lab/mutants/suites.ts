import { packageFolder } from "../../scripts/packages.mjs";
import { testFiles } from "../../scripts/tests/tiers.mjs";
import type { Mutant, MutantSuite } from "./mutant.ts";
import { PLANTED_IN_ACCESS } from "./planted/access.ts";
import { PLANTED_IN_ARCHIVE } from "./planted/archive.ts";
import { PLANTED_BLIND } from "./planted/blind.ts";
import { PLANTED_IN_CALLS } from "./planted/calls.ts";
import { PLANTED_FOR_CHAOS } from "./planted/chaos.ts";
import { PLANTED_IN_CLOCKS } from "./planted/clocks.ts";
import { PLANTED_IN_COMPACTION, PLANTED_IN_REWRITES } from "./planted/compaction.ts";
import { PLANTED_IN_ERASURE, PLANTED_IN_ERASURE_STEPS } from "./planted/erasure.ts";
import { PLANTED_IN_FOLLOWERS } from "./planted/followers.ts";
import { PLANTED_IN_HANDLERS } from "./planted/handlers.ts";
import { PLANTED_IN_MEMBERS } from "./planted/members.ts";
import { PLANTED_IN_MENDING } from "./planted/mending.ts";
import { PLANTED_IN_QUEUE_PARTS, PLANTED_IN_QUEUES } from "./planted/queues.ts";
import { PLANTED_IN_RAFT_HOST } from "./planted/raft-host.ts";
import { PLANTED_IN_RAFT } from "./planted/raft.ts";
import { PLANTED_IN_RECORDS } from "./planted/records.ts";
import { PLANTED_IN_REPAIR } from "./planted/repair.ts";
import { PLANTED_IN_ROLLBACK } from "./planted/rollback.ts";
import { PLANTED_IN_STORAGE } from "./planted/storage.ts";
import { PLANTED_IN_STREAMS, PLANTED_IN_TRANSFERS } from "./planted/streams.ts";
import { PLANTED_TOGETHER } from "./planted/together.ts";
import { PLANTED_IN_TRANSACTIONS, type TransactionMutant } from "./planted/transactions.ts";

const TEST_FILES = testFiles();
const COMPACTION_CHECK = ["node", "-C", "@stratalog/source", "lab/mutants/compaction-check.ts"];

/** A run of one package's tests in one thread, which starts in half the time. */
function check(...folders: readonly string[]): readonly string[] {
  // Vitest ignores a part of a path that matches nothing, as long as another one matches.
  const unmatched = folders.find((part) => !TEST_FILES.some((path) => path.includes(part)));
  if (unmatched !== undefined) throw new Error(`no test file has "${unmatched}" in its path`);
  return [
    "vitest",
    "run",
    "--bail=1",
    "--no-isolate",
    "--pool=threads",
    "--maxWorkers=1",
    ...folders,
  ];
}

/** The first seeds of a simulation of whole brokers. */
function seeds(preset: string, count: number): readonly string[] {
  return ["node", "-C", "@stratalog/source", "lab/mutants/preset-check.ts", preset, String(count)];
}

function packages(...names: readonly string[]): readonly string[] {
  return names.map(packageFolder);
}

const QUEUE_PARTS = {
  name: "the parts' tests",
  command: check("queues/src/io/queue-part", "queues/src/io/schedules/schedule-part"),
};
const ERASURE_STEPS = {
  name: "the steps' tests",
  command: check("log-store/src/io/erasure", "partition/src/io/eraser", "replicas/src/erasure"),
};

function withOwnChecks({ test, ...mutant }: TransactionMutant): Mutant {
  return { ...mutant, checks: [{ name: test, command: check(test) }] };
}

/** The suites that `npm run lab -- mutants NAME` knows; each begins with its quickest check. */
export const SUITES: readonly MutantSuite[] = [
  {
    name: "raft",
    planted: [...PLANTED_IN_RAFT, ...PLANTED_IN_RAFT_HOST],
    dependsOn: [
      ...packages("base", "log-store", "raft-ts", "raft-host", "simulator"),
      "lab/mutants",
    ],
    checks: [
      check("packages/raft-ts"),
      check("packages/tools/simulator/src/raft-core"),
      check("packages/log/raft-host", "packages/formats/base/src/slab-memory"),
      check("packages/tools/simulator/src/raft/"),
    ],
  },
  {
    name: "members",
    planted: PLANTED_IN_MEMBERS,
    dependsOn: [
      ...packages("base", "log-store", "raft-ts", "raft-host", "simulator"),
      "lab/mutants",
    ],
    checks: [
      check("packages/log/raft-host/src/io/membership"),
      check("packages/log/log-store/src/io/groups/membership"),
      check("packages/raft-ts/src/core"),
      check("packages/tools/simulator/src/members"),
    ],
  },
  {
    name: "repair",
    planted: PLANTED_IN_REPAIR,
    dependsOn: [...packages("base", "metadata", "raft-host", "replicas", "broker"), "lab/mutants"],
    checks: [
      check("packages/cores/metadata/src/core/replica-changes"),
      check("packages/server/replicas/src/copy/copy-budget"),
      check("packages/server/replicas/src/hosting"),
      check("packages/broker/src/lifecycle/hosting"),
    ],
  },
  {
    name: "compaction",
    planted: PLANTED_IN_COMPACTION,
    dependsOn: [...packages("log-store", "raft-host", "partition", "simulator"), "lab/mutants"],
    checks: [check("compaction/transactions"), COMPACTION_CHECK, check("compaction/log-cleaner")],
  },
  {
    name: "compaction-crashes",
    planted: PLANTED_IN_REWRITES,
    dependsOn: [...packages("record-batch", "log-store"), "lab/mutants"],
    checks: [[...COMPACTION_CHECK, "crashes"], check("compaction/log-cleaner")],
  },
  {
    name: "clocks",
    planted: PLANTED_IN_CLOCKS,
    dependsOn: [...packages("broker", "key-index", "queues"), "test/kit/simulation"],
    checks: [["vitest", "run", "--bail=1", "test/simulated/clocks.test.ts"]],
  },
  {
    name: "handlers",
    planted: PLANTED_IN_HANDLERS,
    dependsOn: [...packages("client"), "lab/mutants"],
    checks: [check("packages/client/src/groups/run-chaos")],
  },
  {
    name: "queues",
    planted: [
      ...PLANTED_IN_QUEUES,
      ...PLANTED_IN_QUEUE_PARTS.map((mutant) => ({ ...mutant, checks: [QUEUE_PARTS] })),
    ],
    dependsOn: ["packages", "test/kit/simulation", "lab/mutants"],
    checks: [
      seeds("queues", 150),
      QUEUE_PARTS.command,
      ["vitest", "run", "test/simulated/queues.test.ts", "-t", "a worker waits"],
    ],
  },
  {
    name: "archive",
    planted: PLANTED_IN_ARCHIVE,
    dependsOn: [...packages("partition", "object-store", "archive", "simulator"), "lab/mutants"],
    checks: [["node", "-C", "@stratalog/source", "lab/mutants/archive-check.ts"]],
  },
  {
    name: "transactions",
    planted: PLANTED_IN_TRANSACTIONS.map(withOwnChecks),
    dependsOn: ["packages", "test/simulated", "lab/mutants"],
    checks: [check(...new Set(PLANTED_IN_TRANSACTIONS.map(({ test }) => test)))],
  },
  {
    name: "streams",
    planted: PLANTED_IN_STREAMS,
    dependsOn: ["packages", "test/simulated", "lab/mutants"],
    checks: [
      check("groups/record-reader"),
      check("packages/features/key-index/src/io"),
      check("test/simulated/key-index"),
    ],
  },
  {
    name: "transfers",
    planted: PLANTED_IN_TRANSFERS,
    dependsOn: ["packages", "test/kit/simulation", "lab/mutants"],
    checks: [seeds("transfers", 30)],
  },
  {
    name: "followers",
    planted: PLANTED_IN_FOLLOWERS,
    dependsOn: ["packages", "test/kit/simulation", "lab/mutants"],
    checks: [seeds("followers", 60), check("partition/src/io/read-lease")],
  },
  {
    name: "mending",
    planted: PLANTED_IN_MENDING,
    dependsOn: ["packages", "test/kit/simulation", "lab/mutants"],
    checks: [seeds("mending", 60)],
  },
  {
    name: "erasure",
    planted: [
      ...PLANTED_IN_ERASURE,
      ...PLANTED_IN_ERASURE_STEPS.map((mutant) => ({ ...mutant, checks: [ERASURE_STEPS] })),
    ],
    dependsOn: ["packages", "test/kit/simulation", "lab/mutants"],
    checks: [seeds("erasure", 150), ERASURE_STEPS.command],
  },
  {
    name: "together",
    planted: PLANTED_TOGETHER,
    dependsOn: ["packages", "test/kit/simulation", "lab/mutants"],
    checks: [seeds("all", 150)],
  },
  {
    name: "records",
    planted: PLANTED_IN_RECORDS,
    dependsOn: ["packages", "test/kit", "lab/mutants"],
    checks: [seeds("all", 40), check("partition/src/io/maintenance")],
  },
  {
    name: "blind",
    planted: PLANTED_BLIND,
    dependsOn: ["packages", "test/kit", "lab/mutants"],
    checks: [seeds("all", 40)],
  },
  {
    name: "calls",
    planted: PLANTED_IN_CALLS,
    dependsOn: [...packages("protocol", "client", "gateways"), "test", "lab/mutants"],
    checks: [
      check("protocol/src/message-parts"),
      check("test/security/access/call-stream"),
      check("test/network/grpc/call-stream"),
    ],
  },
  {
    name: "rollback",
    planted: PLANTED_IN_ROLLBACK,
    dependsOn: [
      ...packages("raft-ts", "raft-host", "log-store", "controller", "replicas", "broker"),
      "test/simulated",
      "lab/mutants",
    ],
    checks: [
      ["node", "-C", "@stratalog/source", "lab/rolled-back-disks/main.ts", "--seeds=60", "--fresh"],
    ],
  },
  {
    name: "chaos",
    planted: PLANTED_FOR_CHAOS,
    dependsOn: ["packages", "test/kit", "lab/chaos", "lab/mutants"],
    checks: PLANTED_FOR_CHAOS.flatMap(({ checks = [] }) => checks.map(({ command }) => command)),
  },
  {
    name: "access",
    planted: PLANTED_IN_ACCESS,
    dependsOn: [
      ...packages("access", "services", "gateways", "broker"),
      "test/security/access",
      "lab/mutants",
    ],
    checks: [
      check("packages/cores/access"),
      check("packages/server/services/src/access"),
      // One file at a time: threads of one process would choose the same ports.
      check("test/security/access/matrix/matrix"),
      check("test/security/access/matrix/hidden"),
    ],
  },
  {
    name: "storage",
    planted: PLANTED_IN_STORAGE,
    dependsOn: [
      ...packages("base", "record-batch", "log-store", "raft-host", "partition"),
      "lab/mutants",
    ],
    checks: [
      check("packages/log/log-store/src/io/wal/wal-bypass"),
      check("packages/formats/record-batch"),
      check("packages/log/partition"),
      check("packages/log/log-store/src/core"),
      check("packages/log/log-store/src/io/recovery/crash"),
      check("packages/log/log-store"),
    ],
  },
];
