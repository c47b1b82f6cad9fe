// Calls of generated stubs, each sent to a broker that does not lead its partition or group.
import { DEADLINES } from "@stratalog/base/testing";
import { partitionOfKey, type Stratalog } from "@stratalog/client";
import { BROKER_HEADER } from "@stratalog/protocol";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";
import { type PlainAnswer, plainCall } from "../../kit/clusters/plain-client.ts";

let cluster: TestCluster;
let client: Stratalog;

beforeAll(async () => {
  // A leader that moved between a look-up and the call would fail the row.
  const settings = {
    "auto.leader.rebalance.enable": "false",
    "auto.replica.rebalance.enable": "false",
  };
  cluster = await startTestCluster({ brokers: 3, settings });
  client = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
});

afterAll(async () => {
  await client?.close();
  await cluster?.[Symbol.asyncDispose]();
});

const callAt = (id: number, path: string, request: object, headers?: Record<string, string>) =>
  plainCall(cluster.addresses[id - 1], path, request, headers);
const otherThan = (id: number) => (id % 3) + 1;

/** The leaders of a topic's partitions, once all brokers know them and they answer. */
async function leadersOf(topic: string): Promise<number[]> {
  let leaders: number[] = [];
  await eventually(`the leaders of ${topic}`, async () => {
    const views = await Promise.all(
      [1, 2, 3].map(async (id) => {
        const { response } = await callAt(id, "MetadataService/getMetadata", { topics: [topic] });
        return response.topics[0].partitions.map(({ leaderId }) => leaderId);
      }),
    );
    leaders = views[0];
    return leaders.length > 0 && leaders.every(Boolean) && new Set(views.map(String)).size === 1;
  });
  await client.admin().listOffsets({ topic, at: "latest" });
  return leaders;
}

// These come first, while the cluster has no topics for coordinators yet.
it.each([
  ["GroupService/fetchOffsets", { groupId: "first" }, { offsets: [] }],
  ["TransactionService/initTransactions", { transactionalId: "first" }, { writer: { epoch: 0 } }],
])("%s works in a cluster that has never looked for a coordinator", async (path, request, want) => {
  expect((await callAt(1, path, request)).response).toMatchObject(want);
});

// The rows build on each other. With one replica, the entry does not have the partition at all.
describe.each([3, 1])("with %i replicas, another broker than the leader serves", (replicas) => {
  const [topic, events, imported, queue] = ["orders", "events", "imported", "mail"].map(
    (name) => `${name}-${replicas}`,
  );
  const [groupId, transactionalId] = [`billing-${replicas}`, `writer-${replicas}`];
  const key = Buffer.from("customer-7");
  const partition = partitionOfKey(key, 3);
  const place = { topic, partition };
  const offsets = [{ ...place, offset: 2 }];
  const event = { value: Buffer.from("{}") };
  const job = { queue, job: { partition: 0, offset: 1 } };
  /** The last response of each method. */
  const last: Record<string, PlainAnswer["response"]> = {};
  const writer = () => ({ writer: last["initTransactions"].writer });
  const token = () => last["take"].jobs[0].token;

  beforeAll(async () => {
    const admin = client.admin();
    const create = (name: string, partitions: number, config = {}) =>
      admin.createTopic({ name, partitions, replicationFactor: replicas, config });
    await create(topic, 3);
    await create(events, 1, { "index.keys": "true", "erasure.ms": "86400000" });
    await create(imported, 1, { "import.source": "old" });
    await create(queue, 1);
    await admin.createQueue({ name: queue, keepResultsMs: 3_600_000 });
    await client.queue({ name: queue }).addBatch([{ value: 1 }, { value: 2 }, { value: 3 }]);
    await client.queue({ name: queue }).counts();
  });

  const leaderOf = (name: string, at: number) => async () => (await leadersOf(name))[at];
  const coordinator = (path: string, request: object) => async () =>
    (await callAt(1, path, request)).response.brokerId;
  const OWNERS = {
    partition: leaderOf(topic, partition),
    stream: leaderOf(events, 0),
    import: leaderOf(imported, 0),
    queue: leaderOf(queue, 0),
    group: coordinator("GroupService/findCoordinator", { groupId }),
    transaction: coordinator("TransactionService/findTransactionCoordinator", { transactionalId }),
  };

  type Row = [keyof typeof OWNERS, string, object | (() => object), object];
  // biome-ignore format: one call in each line
  const ROWS: Row[] = [
    ["partition", "ProduceService/produce", { ...place, records: [{}] }, { partition, baseOffset: 0 }],
    ["partition", "ProduceService/produce", { topic, keyedRecords: [{ key }] }, { partition, baseOffset: 1 }],
    ["partition", "FetchService/fetch", { ...place, offset: 1 }, { records: [{ key }], nextOffset: 2 }],
    ["partition", "FetchService/listOffsets", { queries: [{ ...place, latest: {} }] }, { answers: [{ offset: 2 }] }],
    ["partition", "AdminService/deleteRecords", { deletions: [{ ...place, offset: 1 }] }, { answers: [{ offset: 1 }] }],
    ["partition", "FetchService/listOffsets", { queries: [{ ...place, earliest: {} }, { ...place, latest: {} }] }, { answers: [{ offset: 1 }, { offset: 2 }] }],
    ["import", "ProduceService/importBatches", { topic: imported, nextOffset: 5 }, {}],
    ["stream", "StreamService/append", { topic: events, key, events: [event], expected: { none: true } }, { revision: 0 }],
    ["stream", "StreamService/appendMany", { topic: events, streams: [{ key, events: [event], expected: { revision: 0 } }] }, { revisions: [1] }],
    ["stream", "StreamService/read", { topic: events, key }, { records: [event, event], revision: 1 }],
    ["stream", "StreamService/list", { topic: events }, { entities: [{ key, revision: 1 }] }],
    ["stream", "StreamService/append", { topic: events, key, events: [{ headers: [{ key: "stratalog.erase" }] }] }, { revision: 2 }],
    ["stream", "AdminService/describeErasure", { topic: events, offsets: [2] }, { erased: false }],
    ["group", "GroupService/commitOffsets", { groupId, offsets }, {}],
    ["group", "GroupService/fetchOffsets", { groupId }, { offsets }],
    ["group", "GroupService/describeGroup", { groupId }, { offsets }],
    ["group", "GroupService/deleteOffsets", { groupId, topic }, { offsets }],
    ["transaction", "TransactionService/initTransactions", { transactionalId, timeoutMs: 60_000 }, { writer: { transactionalId } }],
    ["transaction", "TransactionService/addToTransaction", () => ({ ...writer(), groupIds: [groupId] }), {}],
    ["group", "TransactionService/commitTransactionOffsets", () => ({ ...writer(), commit: { groupId, offsets } }), {}],
    ["transaction", "TransactionService/describeTransaction", { transactionalId }, { transaction: { state: "open" } }],
    ["transaction", "TransactionService/endTransaction", () => ({ ...writer(), outcome: "TRANSACTION_OUTCOME_COMMITTED" }), {}],
    ["group", "GroupService/fetchOffsets", { groupId }, { offsets }],
    ["transaction", "TransactionService/abortTransaction", { transactionalId }, { aborted: false }],
    ["transaction", "TransactionService/closeTransactions", writer, {}],
    ["group", "GroupService/deleteGroup", { groupId }, {}],
    ["queue", "QueueService/take", { queue, lockMs: 60_000, maxWaitMs: 25_000 }, { jobs: [{ attempt: 1, record: { offset: 0 } }] }],
    ["queue", "QueueService/renew", () => ({ queue, tokens: [token()] }), { endedTokens: [] }],
    ["queue", "QueueService/settle", () => ({ queue, settlements: [{ token: token(), action: "JOB_ACTION_DONE", result: event }] }), { refused: [] }],
  ];
  // For these calls a broker asks the leader itself, also where it does not relay.
  // biome-ignore format: one call in each line
  const ASKING_ROWS: Row[] = [
    ["queue", "QueueService/waitJobs", { queue, ranges: [{ offset: 0 }] }, { ended: [{ outcome: "done" }] }],
    ["queue", "QueueService/getJobResult", { queue, offset: 0 }, { job: { result: event } }],
    ["queue", "QueueService/getJob", job, { job: { state: "waiting" } }],
    ["queue", "QueueService/cancelJob", job, { outcome: "cancelled" }],
    ["queue", "QueueService/cancelJobs", job, { outcome: "not-found" }],
    ["queue", "QueueService/peekJobs", { queue }, { jobs: [{ offset: 2 }], failures: [] }],
  ];

  it.for([...ROWS, ...ASKING_ROWS])("the %s's %s", async (row) => {
    const [owner, path, request, expected] = row;
    const leader = await OWNERS[owner]();
    const sent = typeof request === "function" ? request() : request;
    const { response, servedBy } = await callAt(otherThan(leader), path, sent);
    last[path.split("/")[1]] = response;
    expect(response).toMatchObject(expected);
    expect(servedBy).toBe(ROWS.includes(row) ? leader : undefined);
  });

  it("the leader's own refusal", async () => {
    const entry = otherThan(await OWNERS.partition());
    await expect(
      callAt(entry, "FetchService/fetch", { ...place, offset: 0 }),
    ).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE", details: { logStartOffset: 1 } });
  });
});

it("a call that spans partitions keeps its errors, even if they all name one broker", async () => {
  await client.admin().createTopic({ name: "wide", partitions: 6 });
  const leaders = await leadersOf("wide");
  const [leader] = leaders.filter((id, at) => leaders.indexOf(id) < at);
  const places = leaders.flatMap((id, partition) =>
    id === leader ? { topic: "wide", partition, latest: {} } : [],
  );
  const error = { code: "NOT_LEADER", leader: { brokerId: leader } };
  for (const path of ["FetchService/listOffsets", "AdminService/deleteRecords"]) {
    const answer = await callAt(otherThan(leader), path, { queries: places, deletions: places });
    expect(answer.response.answers).toMatchObject(places.map(() => ({ error })));
  }
});

it("a worker with one address takes and settles the jobs of all partitions", async () => {
  const queue = "videos";
  await client.admin().createQueue({ name: queue, partitions: 6 });
  const values = Array.from({ length: 30 }, (_, at) => `video-${at}`);
  await client
    .producer()
    .sendBatch({ topic: queue, records: values.map((key) => ({ key, value: key })) });
  await client.queue({ name: queue }).counts();
  expect(new Set(await leadersOf(queue)).size).toBe(3);

  const done: string[] = [];
  const { response: metadata } = await callAt(1, "MetadataService/getMetadata", {});
  const workFor = async ({ brokerId }: { brokerId: number }) => {
    const headers = { [BROKER_HEADER]: String(brokerId) };
    while (done.length < values.length) {
      const taken = await callAt(1, "QueueService/take", { queue, maxWaitMs: 200 }, headers);
      for (const { partition, token, record } of taken.response.jobs) {
        const settlements = [{ token, offset: record.offset, action: "JOB_ACTION_DONE" }];
        const settled = await callAt(1, "QueueService/settle", { queue, partition, settlements });
        expect(settled.response.refused).toEqual([]);
        done.push(String(record.value));
      }
    }
  };
  await Promise.all(metadata.brokers.map(workFor));
  expect(done.toSorted()).toEqual(values.toSorted());
});
