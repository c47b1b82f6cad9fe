// A dry run says when its user lacks a permission for the change. One that only reads just warns.
import { silentLogger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, expect, it } from "vitest";
import {
  codeOf,
  type EnforcedCluster,
  grants,
  PASSWORD,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const EXIT_DENIED = 5;
const DESCRIBES = ["topic *", "group *", "transaction *", "cluster"].map((on) => `describe ${on}`);
const place = { topic: "orders", partition: 0 };

let rig: EnforcedCluster;
let userCount = 0;

beforeAll(async () => {
  rig = await startEnforced();
  const admin = rig.root.admin();
  const erasure = { withinMs: 86_400_000 };
  for (const name of ["orders", "orders.dlq"]) await admin.createTopic({ name, partitions: 1 });
  for (const name of ["bank", "states"]) {
    await admin.createTopic({ name, partitions: 1, keyIndex: true, erasure });
  }
  await admin.alterConfig("states", { set: { "snapshots.of": "bank" } });
  for (const group of ["billing", "retired"])
    await admin.commitOffsets(group, [{ ...place, offset: 0 }]);
  const producer = rig.root.producer({ transactionalId: "checkout" });
  await producer.transaction((tx) => tx.send({ topic: "orders", value: 1 }));
  const headers = {
    "dlq.topic": "orders",
    "dlq.partition": "0",
    "dlq.offset": "0",
    "dlq.attempts": "1",
    "dlq.failed.at": "1",
  };
  await rig.root.producer().send({ topic: "orders.dlq", value: 1, headers });
});
afterAll(() => rig.stop());

/** Creates a user who may describe everything, and has these rights besides. */
async function newUser(rights: readonly string[]): Promise<string> {
  const name = `user-${++userCount}`;
  await rig.access.createUser({
    name,
    password: PASSWORD,
    grants: grants(...DESCRIBES, ...rights),
  });
  return name;
}

function withoutOne(rights: readonly string[]): readonly (readonly string[])[] {
  return rights.map((missing) => rights.filter((right) => right !== missing));
}

type Change = (log: Stratalog, options: { readonly dryRun: boolean }) => Promise<unknown>;

it.each<[string, string[], Change]>([
  [
    "resetOffsets",
    ["read group billing", "read topic orders"],
    (log, options) => log.admin().resetOffsets("billing", { to: "latest", ...options }),
  ],
  [
    "commitOffsets",
    ["read group billing", "read topic orders"],
    (log, options) => log.admin().commitOffsets("billing", [{ ...place, offset: 1 }], options),
  ],
  [
    "deleteOffsets",
    ["manage group billing", "read topic orders"],
    (log, options) => log.admin().deleteOffsets("billing", { topic: "orders", ...options }),
  ],
  [
    "deleteGroup",
    ["manage group retired"],
    (log, options) => log.admin().deleteGroup("retired", options),
  ],
  [
    "deleteRecords",
    ["manage topic orders"],
    (log, options) => log.admin().deleteRecords("orders", { before: "latest", ...options }),
  ],
  [
    "abortTransaction",
    ["write transaction checkout"],
    (log, options) => log.admin().abortTransaction("checkout", options),
  ],
  ["cancelMove", ["manage cluster"], (log, options) => log.admin().cancelMove(place, options)],
  ["startDrain", ["manage cluster"], (log, options) => log.admin().startDrain(1, 60_000, options)],
  ["endDrain", ["manage cluster"], (log, options) => log.admin().endDrain(1, options)],
  ...[{ deduplication: true }, { deletionProtection: true }].map(
    (setting): [string, string[], Change] => [
      `createQueue with ${Object.keys(setting).join()} on an existing topic`,
      ["manage group mail-*", "read topic orders", "manage topic orders"],
      (log, options) =>
        log
          .admin()
          .createQueue(
            { name: `mail-${userCount}`, topic: "orders", from: "latest", ...setting },
            options,
          ),
    ],
  ),
])("%s and its dry run check the same permissions", async (name, rights, change) => {
  const runsOnBroker = /^(?:deleteOffsets|createQueue)/.test(name);
  const codesOf = async (given: readonly string[]) => {
    const warned: string[] = [];
    const logger = {
      ...silentLogger,
      warn: ({ code }) => {
        if (code) warned.push(code);
      },
    };
    const log = rig.connect({ user: await newUser(given), password: PASSWORD }, { logger });
    return [
      [await codeOf(change(log, { dryRun: true })), ...warned].join(", but warns of "),
      await codeOf(change(log, { dryRun: false })),
    ];
  };
  for (const fewer of withoutOne(rights)) {
    expect(await codesOf(fewer), fewer.join()).toEqual([
      runsOnBroker ? "ACCESS_DENIED" : "OK, but warns of ACCESS_DENIED",
      "ACCESS_DENIED",
    ]);
  }
  expect(await codesOf(rights)).toEqual(["OK", "OK"]);
});

it("a user needs no permission to preview the abort of its own unnamed transaction", async () => {
  const log = await rig.user("owner", "write topic owner");
  await log.producer().transaction(async (tx) => {
    await tx.send({ topic: "owner", value: 1 });
    const [own] = await log.admin().listTransactions();
    expect(await log.admin().abortTransaction(own!.transactionalId, { dryRun: true })).toBe(true);
  });
});

it.each([
  ["topic delete-records bank --before 0 --yes", ["manage topic bank"]],
  [
    "dlq redrive orders.dlq --all-readers",
    ["read topic orders.dlq", "read group orders.dlq.redrive", "write topic orders"],
  ],
  ["stream delete bank KEY --expect none", ["read topic bank", "write topic bank"]],
  [
    "stream delete bank KEY --expect none --erase --yes",
    ["bank", "states"].flatMap((name) =>
      ["read", "write", "manage"].map((right) => `${right} topic ${name}`),
    ),
  ],
])("strata %s and its dry run check the same permissions", async (line, rights) => {
  const codeFor = async (given: readonly string[], flags: string) => {
    const variables = { STRATALOG_USER: await newUser(given), STRATALOG_PASSWORD: PASSWORD };
    const brokers = rig.cluster.addresses.join();
    const { code, stderr } = await runStrata(
      `${line.replace("KEY", `key-${userCount}`)} --brokers ${brokers}${flags}`,
      variables,
    );
    return flags !== "" && stderr.includes("would fail with ACCESS_DENIED")
      ? `${code}, warns`
      : code;
  };
  for (const fewer of withoutOne(rights)) {
    const codes = [await codeFor(fewer, " --dry-run"), await codeFor(fewer, "")];
    // Without the permission to read the topic, the dry run fails by itself.
    const mayRead = line.startsWith("topic") || fewer.includes(rights[0]);
    expect(codes, fewer.join()).toEqual([mayRead ? "0, warns" : expect.anything(), EXIT_DENIED]);
  }
  expect([await codeFor(rights, " --dry-run"), await codeFor(rights, "")]).toEqual([0, 0]);
});
