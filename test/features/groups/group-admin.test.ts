import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

// What operators do with groups: lag, offsets, deletion, by the SDK and by `strata`.

const TOPIC = "orders";
const GROUP = "billing";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  await log.admin().createTopic({ name: TOPIC, partitions: 2 });
  const producer = log.producer();
  for (let index = 0; index < 20; index++) {
    const timestamp = 1_700_000_000_000 + index * 1_000;
    await producer.send({ topic: TOPIC, partition: index % 2, value: `${index}`, timestamp });
  }
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

/** Runs `strata` against the cluster. */
function run(...args: readonly string[]) {
  return runStrata(args.join(" "), { STRATALOG_BROKERS: cluster.addresses.join(",") });
}

/** Where the group goes on, by partition. */
async function committed(): Promise<readonly bigint[]> {
  const { offsets } = await log.admin().describeGroup(GROUP);
  return offsets.map(({ offset }) => offset);
}

describe("offsets of a group", () => {
  it("have a text beside them that a member or anybody may give", async () => {
    const place = { topic: TOPIC, partition: 0 };
    await using member = log.consumer({
      group: "audit",
      topics: [TOPIC],
      from: "latest",
      commit: "manual",
    });
    member[Symbol.asyncIterator]()
      .next()
      .catch(() => {});
    await expect.poll(() => member.assignment.length).toBe(2);
    await member.commit([{ ...place, offset: 4n, metadata: "sum 17" }]);
    const offsetsOf = async () => (await log.admin().describeGroup("audit")).offsets;
    expect(await offsetsOf()).toContainEqual({ ...place, offset: 4n, metadata: "sum 17" });
    await member.close();
    await log.admin().commitOffsets("audit", [{ ...place, offset: 5, metadata: "sum 23" }]);
    expect(await offsetsOf()).toContainEqual({ ...place, offset: 5n, metadata: "sum 23" });
    await log.admin().deleteGroup("audit");
  });

  it("that are not there yet make no lag of 0", async () => {
    // Like Kafka's clients, a member that waits for offsets from outside stores no start.
    await using member = log.consumer({ group: "new", topics: [TOPIC], autoOffsetReset: "none" });
    await expect(member[Symbol.asyncIterator]().next()).rejects.toThrow("no usable offset");
    const { stdout } = await run("group", "describe", "new");
    expect(stdout).toMatch(/^new: .*, lag at least 0\n/);
  });

  it("are set by rule, offset, time and shift, and the group need not exist before", async () => {
    const admin = log.admin();
    await expect(admin.planOffsetReset(GROUP, { to: "earliest" })).rejects.toMatchObject({
      code: "INVALID_REQUEST",
    });
    const topics = [TOPIC];
    const plan = await admin.planOffsetReset(GROUP, { to: "latest", topics });
    expect(plan[0]).toEqual({ topic: TOPIC, partition: 0, from: undefined, to: 10n, lag: 0n });
    await expect(admin.describeGroup(GROUP)).rejects.toMatchObject({ code: "GROUP_NOT_FOUND" });
    await expect(admin.planOffsetReset(GROUP, { to: { shift: 1 }, topics })).rejects.toMatchObject({
      code: "INVALID_REQUEST",
    });
    expect(await admin.resetOffsets(GROUP, { to: "latest", topics })).toEqual(plan);
    expect(await committed()).toEqual([10n, 10n]);
    await admin.resetOffsets(GROUP, { to: { shift: -3 } });
    expect(await committed()).toEqual([7n, 7n]);
    await admin.resetOffsets(GROUP, { to: { offset: 99n }, topics, partitions: [1] });
    expect(await committed()).toEqual([7n, 10n]);
    const to = { timestamp: new Date(1_700_000_005_000) };
    expect(await admin.resetOffsets(GROUP, { to })).toMatchObject([
      { from: 7n, to: 3n, lag: 7n },
      { from: 10n, to: 2n, lag: 8n },
    ]);
    const [ours] = (await admin.describeGroup(GROUP)).offsets;
    expect(ours).toEqual({ topic: TOPIC, partition: 0, offset: 3n, metadata: "" });
    expect(await admin.groupLag(GROUP)).toMatchObject([
      { partition: 0, memberId: undefined, committed: 3n, end: 10n, lag: 7n },
      { partition: 1, committed: 2n, end: 10n, lag: 8n },
    ]);
  });

  it("are not set, nor the group deleted, while it has members", async () => {
    const consumer = log.consumer({ group: GROUP, topics: [TOPIC] });
    for await (const _ of consumer) break;
    const admin = log.admin();
    const refused = { code: "GROUP_NOT_EMPTY" };
    await expect(admin.planOffsetReset(GROUP, { to: "earliest" })).rejects.toMatchObject(refused);
    await expect(admin.resetOffsets(GROUP, { to: "earliest" })).rejects.toMatchObject(refused);
    await expect(admin.deleteGroup(GROUP)).rejects.toMatchObject(refused);
    const [first] = await admin.groupLag(GROUP);
    expect(first?.clientId).toBe("stratalog-client");
    const described = await run("group", "describe", GROUP);
    expect(described.stdout).toMatch(/orders +0 +stratalog-client-[0-9a-f]{8} /);
    await consumer.close();
  });

  it("are shown, planned, set and deleted by strata", async () => {
    await log.admin().resetOffsets(GROUP, { to: { offset: 4 } });
    const planned = await run("groups", "reset-offsets", GROUP, "--to", "start");
    expect(planned).toMatchObject({ code: 0 });
    expect(planned.stdout).toMatch(/TOPIC +PARTITION +FROM +TO +LAG\norders +0 +4 +0 +10\n/);
    expect(planned.stderr).toContain("add --execute");
    expect(await committed()).toEqual([4n, 4n]);
    const flags = ["--shift", "-1", "--topic", TOPIC, "--partition", "1", "--execute"];
    const shifted = await run("group", "reset-offsets", GROUP, ...flags, "-o", "json");
    expect(JSON.parse(shifted.stdout)).toEqual({
      executed: true,
      partitions: [{ topic: TOPIC, partition: 1, from: "4", to: "3", lag: "7" }],
    });
    const described = await run("group", "describe", GROUP);
    expect(described.stdout).toMatch(/^billing: empty, 0 members, .*, lag 13\n/);
    expect(described.stdout).toMatch(/orders +1 +- +3 +10 +7/);
    expect((await run("group", "list")).stdout).toMatch(/billing +empty +0/);
    expect((await run("group", "delete", GROUP)).code).toBe(2);
    expect(await run("group", "delete", GROUP, "--yes")).toMatchObject({ code: 0 });
    expect((await run("group", "describe", GROUP)).code).toBe(3);
  });
});

it("records that were deleted before a group read them are no lag, and are shown apart", async () => {
  const [admin, topic] = [log.admin(), "expiring"];
  await admin.createTopic({ name: topic, partitions: 3 });
  const partitions = [0, 1, 2];
  for (const partition of partitions) {
    await log.producer().sendBatch({ topic, records: Array(10).fill({ partition, value: "x" }) });
    await admin.commitOffsets("slow", [{ topic, partition, offset: 2n }]);
  }
  await admin.deleteRecords(topic, { before: "latest", partitions: [0] });
  await admin.deleteRecords(topic, { before: { offset: 3 }, partitions: [1] });
  const lags = await admin.groupLag("slow");
  expect(lags.map(({ lag, missed }) => [lag, missed])).toEqual([
    [0n, 8n],
    [7n, 1n],
    [8n, undefined],
  ]);
  const { stdout } = await run("group", "describe", "slow");
  expect(stdout).toMatch(/^slow: empty, .*, lag 15\n/);
  expect(stdout).toMatch(
    /\nmissed 8 records of expiring\/0, .*\nmissed 1 record of expiring\/1, .*\n$/,
  );
  await admin.deleteGroup("slow");
});

describe("a stopped group whose topic gains a partition", () => {
  /** The new partition has the offsets 2 to 9, with the timestamps 2000 to 9000. */
  async function grow(topic: string, begin: () => Promise<unknown>): Promise<void> {
    const admin = log.admin();
    await admin.createTopic({ name: topic, partitions: 1, config: { "retention.ms": "-1" } });
    await log.producer().send({ topic, value: "read", timestamp: 1 });
    await begin();
    await admin.addPartitions(topic, 2);
    const records = Array.from({ length: 10 }, (_, at) => {
      return { partition: 1, value: "x", timestamp: 1_000 * at };
    });
    await log.producer().sendBatch({ topic, records });
    await admin.deleteRecords(topic, { before: { offset: 2 }, partitions: [1] });
  }

  it("counts that partition from its first record, in its lag and its resets", async () => {
    const [admin, topic] = [log.admin(), "grown"];
    await grow(topic, async () => {
      await using consumer = log.consumer({ group: topic, topics: [topic], from: "earliest" });
      for await (const _ of consumer) return consumer.pass();
    });
    const [, added] = await admin.groupLag(topic);
    expect(added).toMatchObject({ partition: 1, committed: undefined, lag: 8n });
    expect(added).not.toHaveProperty("missed");
    expect((await run("group", "describe", topic)).stdout).toMatch(/, lag 8\n/);
    const planned = async (to) => (await admin.planOffsetReset(topic, { to }))[1];
    expect(await planned("latest")).toMatchObject({ from: 2n, to: 10n });
    expect(await planned({ timestamp: 5_000 })).toMatchObject({ from: 2n, to: 5n });
    await admin.resetOffsets(topic, { to: { shift: 1 } });
    expect(await admin.groupLag(topic)).toMatchObject([{ lag: 0n }, { committed: 3n }]);
  });

  it("has an unknown lag there if it began elsewhere, and a reset includes the partition", async () => {
    const [admin, topic] = [log.admin(), "grown-elsewhere"];
    await grow(topic, () => admin.commitOffsets(topic, [{ topic, partition: 0, offset: 1 }]));
    expect((await run("group", "describe", topic)).stdout).toMatch(/, lag at least 0\n/);
    expect(await admin.planOffsetReset(topic, { to: { shift: 1 } })).toHaveLength(1);
    const [, added] = await admin.resetOffsets(topic, { to: { timestamp: 5_000 } });
    expect(added).toMatchObject({ from: undefined, to: 5n });
  });
});

it("a group that begins at the first remaining record has missed none", async () => {
  const [admin, topic] = [log.admin(), "begun-late"];
  await admin.createTopic({ name: topic, partitions: 1 });
  await log.producer().sendBatch({ topic, records: Array(5).fill({ value: "x" }) });
  await admin.deleteRecords(topic, { before: { offset: 3 } });
  await using consumer = log.consumer({ group: topic, topics: [topic], commit: "manual" });
  for await (const _ of consumer) break;
  expect((await admin.groupLag(topic)).map(({ lag, missed }) => [lag, missed])).toEqual([
    [2n, undefined],
  ]);
});

it("strata consume starts a new group at the first record, and replays no older group", async () => {
  const consume = (group: string) => run("consume", TOPIC, "--group", group, "--max", "20");
  const first = await consume("fresh");
  expect([first.code, first.stdout.trimEnd().split("\n").length]).toEqual([0, 20]);
  await log.admin().commitOffsets("half", [{ topic: TOPIC, partition: 0, offset: 10 }]);
  expect(await consume("half")).toMatchObject({
    stdout: "",
    stderr: expect.stringContaining("--from end"),
  });
});

describe("offsets of one topic", () => {
  const topic = "refunds";
  const at = (partition: number) => ({ topic, partition, offset: 0n, metadata: "" });
  const kept = { topic: TOPIC, partition: 0, offset: 1n, metadata: "" };
  const offsetsOf = async (group: string) => (await log.admin().describeGroup(group)).offsets;

  beforeAll(() => log.admin().createTopic({ name: topic, partitions: 3 }));

  it("are deleted while the group reads another topic, but not that one's", async () => {
    const admin = log.admin();
    const allKept = [kept, { ...kept, partition: 1 }];
    await admin.commitOffsets("moved", [...allKept, at(0), at(1), at(2)]);
    await using member = log.consumer({
      group: "moved",
      topics: [TOPIC],
      from: "latest",
      commit: "manual",
    });
    for await (const _ of member) break;
    for (const dryRun of [true, false]) {
      await expect(admin.deleteOffsets("moved", { topic: TOPIC, dryRun })).rejects.toMatchObject({
        code: "GROUP_NOT_EMPTY",
      });
      expect(await admin.deleteOffsets("moved", { topic, partition: 1, dryRun })).toEqual([at(1)]);
    }
    expect(await admin.deleteOffsets("moved", { topic })).toEqual([at(0), at(2)]);
    expect(await admin.deleteOffsets("moved", { topic })).toEqual([]);
    expect(await offsetsOf("moved")).toEqual(allKept);
  });

  it("are all kept after a mistake in the call", async () => {
    await log.admin().commitOffsets("careless", [at(0), at(1)]);
    const mistakes = [
      ["nobody", { topic }, "GROUP_NOT_FOUND"],
      ["careless", { topic: "refnuds" }, "UNKNOWN_TOPIC_OR_PARTITION"],
      ["careless", { topic, partitions: [0, 3] }, "UNKNOWN_TOPIC_OR_PARTITION"],
      ["careless", { topic, partitions: [] }, "INVALID_REQUEST"],
      ["careless", { topic, partitions: [0], partition: 1 }, "INVALID_REQUEST"],
      ["careless", { topic, partitions: 0 }, "INVALID_REQUEST"],
      ["careless", { topic, partitons: [0] }, "INVALID_REQUEST"],
      ["careless", { topics: [topic] }, "INVALID_REQUEST"],
      ["careless", {}, "INVALID_REQUEST"],
      ["careless", topic, "INVALID_REQUEST"],
    ] as const;
    const codes = mistakes.map(([group, options]) =>
      log
        .admin()
        .deleteOffsets(group, options as never)
        .catch(({ code }) => code),
    );
    expect(await Promise.all(codes)).toEqual(mistakes.map(([, , code]) => code));
    expect(await offsetsOf("careless")).toHaveLength(2);
  });

  it("are deleted by strata after a confirmation", async () => {
    await log.admin().commitOffsets("typed", [kept, at(0), at(1)]);
    const remove = (...flags: string[]) =>
      run("group", "delete-offsets", "typed", "--topic", topic, ...flags);
    expect(await remove()).toMatchObject({ code: 2, stderr: expect.stringContaining("--yes") });
    expect((await remove("--topic", TOPIC, "--yes")).code).toBe(2);
    const planned = await remove("--dry-run");
    expect(planned.stdout).toMatch(/TOPIC +PARTITION +OFFSET\nrefunds +0 +0\nrefunds +1 +0\n/);
    expect(planned.stderr).toContain("nothing was changed");
    const deleted = await remove("--partition", "1", "--yes", "--json");
    expect(JSON.parse(deleted.stdout)).toEqual([{ ...at(1), offset: "0" }]);
    expect(await offsetsOf("typed")).toEqual([kept, at(0)]);
  });
});
