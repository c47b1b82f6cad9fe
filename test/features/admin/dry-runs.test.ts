// Dry runs of the SDK's administration against a real broker.
import { DEADLINES } from "@stratalog/base/testing";
import { type AccessAdmin, type Admin, CodedError, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

let cluster: TestCluster;
let log: Stratalog;
let admin: Admin;
let access: AccessAdmin;
let tokenId: string;

const place = { topic: "orders", partition: 0 };
/** The only grant that mode open takes. */
const grants = [{ right: "manage", resource: "cluster" }] as const;
const mail = () => log.queue({ name: "mail" });

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  [admin, access] = [log.admin(), log.access()];
  await admin.createTopic({ name: "orders", partitions: 1 });
  await admin.createTopic({ name: "prices", config: { "cleanup.policy": "compact" } });
  await admin.createTopic({ name: "accounts", partitions: 1, keyIndex: true });
  const records = [1, 2, 3].map((value) => ({ value }));
  await log.producer().sendBatch({ topic: "orders", records });
  await admin.commitOffsets("billing", [{ ...place, offset: 1 }]);
  await admin.createQueue({ name: "mail", partitions: 1 });
  await admin.createQueue({ name: "paused", partitions: 1 });
  await admin.pauseQueue("paused");
  await mail().addBatch(records);
  await access.createUser({ name: "ann", grants });
  await access.createUser({ name: "second administrator", password: "a long secret", grants });
  await access.createUser({ name: "off" });
  await access.disableUser("off");
  tokenId = (await access.createToken({ user: "ann" })).id;
  const consumer = log.consumer({ group: "busy", topics: ["prices"] });
  consumer.run({ handler: () => {} }).catch(() => {});
  await vi.waitFor(() => expect(consumer.assignment).not.toEqual([]), {
    timeout: DEADLINES.waitMs,
  });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

function state(): Promise<unknown[]> {
  return Promise.all([
    admin.listTopics(),
    admin.describeTopic("orders"),
    admin.listOffsets({ topic: "orders", at: "earliest" }),
    admin.describeGroup("billing"),
    admin.listQueues(),
    admin.describeDrain(1),
    mail().peek({ records: false }),
    access.describe(),
    access.listUsers(),
  ]);
}

type Change = (options: object) => Promise<unknown>;
const retention = { "retention.ms": "1000" };

describe.each(["dryRun", "validateOnly"])("%s", (word) => {
  it.each<[string, Change, unknown?]>([
    ["createTopic", (o) => admin.createTopic({ name: "new" }, o), { isNew: true }],
    ["createTopic, in the topic", (o) => admin.createTopic({ name: "new", ...o })],
    ["deleteTopic", (o) => admin.deleteTopic("orders", o)],
    [
      "addPartitions",
      (o) => admin.addPartitions("orders", 2, o),
      { topic: { partitions: [{}, {}] } },
    ],
    [
      "alterConfig",
      (o) => admin.alterConfig("orders", { set: retention }, o),
      {
        config: expect.arrayContaining([{ name: "retention.ms", value: "1000", source: "topic" }]),
      },
    ],
    ["alterConfig, in the change", (o) => admin.alterConfig("orders", { set: retention, ...o })],
    [
      "deleteRecords",
      (o) => admin.deleteRecords("orders", { before: { offset: 2 }, ...o }),
      [{ offset: 2n }],
    ],
    [
      "resetOffsets",
      (o) => admin.resetOffsets("billing", { to: "latest", ...o }),
      [{ from: 1n, to: 3n }],
    ],
    ["commitOffsets", (o) => admin.commitOffsets("billing", [{ ...place, offset: 2 }], o)],
    ["deleteGroup", (o) => admin.deleteGroup("billing", o)],
    ["startDrain", (o) => admin.startDrain(1, 60_000, o)],
    ["cancelMove", (o) => admin.cancelMove(place, o), false],
    [
      "createQueue",
      (o) => admin.createQueue({ name: "new", partitions: 2 }, o),
      { partitionCount: 2, attempts: 5 },
    ],
    ["createQueue, in the queue", (o) => admin.createQueue({ name: "new", ...o })],
    [
      "alterQueue",
      (o) => admin.alterQueue("mail", { attempts: 9, removeDone: true }, o),
      { attempts: 9, removeDone: true },
    ],
    ["alterQueue, in the change", (o) => admin.alterQueue("mail", { attempts: 9, ...o })],
    ["pauseQueue", (o) => admin.pauseQueue("mail", o), { isPaused: true }],
    ["resumeQueue", (o) => admin.resumeQueue("paused", o), { isPaused: false }],
    ["deleteQueue", (o) => admin.deleteQueue("mail", o)],
    ["deleteQueue, in the name", (o) => admin.deleteQueue({ name: "mail", ...o })],
    ["cancel", (o) => mail().cancel({ partition: 0, offset: 1 }, o), "cancelled"],
    ["cancel of no job", (o) => mail().cancel({ partition: 0, offset: 9 }, o), "not-found"],
    ["purge", (o) => mail().purge(o), { count: 3 }],
    ["init", (o) => access.init({ name: "root", password: "a long secret" }, o)],
    ["createUser", (o) => access.createUser({ name: "bob" }, o)],
    ["createUser, in the user", (o) => access.createUser({ name: "bob", ...o })],
    ["setPassword", (o) => access.setPassword("ann", "a long secret", o)],
    ["disableUser", (o) => access.disableUser("ann", o)],
    ["enableUser", (o) => access.enableUser("off", o)],
    ["deleteUser", (o) => access.deleteUser("ann", o)],
    ["grant", (o) => access.grant("off", grants, o)],
    ["revoke", (o) => access.revoke("ann", "all", o)],
    ["revokeToken", (o) => access.revokeToken(tokenId, o)],
    ["setQuota", (o) => access.setQuota("default", { requests: 1_000 }, o)],
    ["setQuota, in the limits", (o) => access.setQuota("ann", { requests: 1_000, ...o })],
  ])("of %s tells the outcome and changes nothing", async (_call, change, ...outcome) => {
    const before = await state();
    const result = await change({ [word]: true });
    if (outcome[0] !== undefined) expect({ result }).toMatchObject({ result: outcome[0] });
    expect(await state()).toEqual(before);
  });

  it.each<[string, Change]>([
    ["deleteRecords", (o) => admin.deleteRecords("orders", { before: "latest" }, o)],
    ["resetOffsets", (o) => admin.resetOffsets("billing", { to: "latest" }, o)],
    ["purge", (o) => mail().purge({ state: "waiting" }, o)],
  ])("after the last argument of %s is refused and changes nothing", async (_call, change) => {
    const before = await state();
    await expect(change({ [word]: true })).rejects.toThrow("move it into the argument before");
    expect(await state()).toEqual(before);
  });
});

describe("a dry run fails with the code of the real call", () => {
  it.each<[string, Change]>([
    ["an unknown topic", (o) => admin.deleteTopic("nowhere", o)],
    ["an internal topic", (o) => admin.deleteTopic("__groups", o)],
    ["fewer partitions", (o) => admin.addPartitions("orders", 1, o)],
    ["more partitions with a key index", (o) => admin.addPartitions("accounts", 2, o)],
    ["a bad setting", (o) => admin.alterConfig("orders", { set: { "retention.ms": "soon" } }, o)],
    [
      "records beyond the end",
      (o) => admin.deleteRecords("orders", { before: { offset: 9 }, ...o }),
    ],
    [
      "records of a compacted topic",
      (o) => admin.deleteRecords("prices", { before: "latest", ...o }),
    ],
    ["an unknown group", (o) => admin.deleteGroup("nobody", o)],
    ["a group with members", (o) => admin.deleteGroup("busy", o)],
    [
      "offsets of a group with members",
      (o) => admin.commitOffsets("busy", [{ ...place, offset: 0 }], o),
    ],
    [
      "offsets of an unknown partition",
      (o) => admin.commitOffsets("billing", [{ ...place, partition: 7, offset: 0 }], o),
    ],
    ["a drain of two days", (o) => admin.startDrain(1, 172_800_000, o)],
    ["the move of an unknown partition", (o) => admin.cancelMove({ ...place, partition: 7 }, o)],
    ["an unknown broker", (o) => admin.cancelDecommission([7], o)],
    ["an unknown transaction", (o) => admin.abortTransaction("nobody", o)],
    ["a queue that exists", (o) => admin.createQueue({ name: "mail" }, o)],
    ["a queue on a compacted topic", (o) => admin.createQueue({ name: "prices" }, o)],
    ["an unknown queue", (o) => admin.deleteQueue("nowhere", o)],
    ["a job of an unknown partition", (o) => mail().cancel({ partition: 7, offset: 0 }, o)],
    ["an unknown user", (o) => access.deleteUser("nobody", o)],
    ["a mode without an administrator", (o) => access.setMode("enforce", o)],
  ])("for %s", async (_what, change) => {
    const codeOf = (options: object) =>
      change(options).then(
        () => "succeeds",
        (error) => CodedError.from(error).code,
      );
    const real = await codeOf({});
    expect(real).not.toBe("succeeds");
    expect(await codeOf({ dryRun: true })).toBe(real);
  });
});

it("leaves a transaction open after a dry run of its abort", async () => {
  const producer = log.producer({ transactionalId: "books" });
  await producer.transaction(async (tx) => {
    await tx.send({ topic: "orders", value: 4 });
    expect(await admin.abortTransaction("books", { dryRun: true })).toBe(true);
    expect((await admin.describeTransaction("books")).state).toBe("open");
  });
});
