import { brokerId, CodedError, type ErrorCode, machineClock } from "@stratalog/base";
import {
  addOffsetsToTxnApi,
  addPartitionsToTxnApi,
  apiVersionsApi,
  describeTransactionsApi,
  endTxnApi,
  findCoordinatorApi,
  initProducerIdApi,
  KAFKA_ERRORS,
  listTransactionsApi,
  offsetFetchApi,
  produceApi,
  txnOffsetCommitApi,
} from "@stratalog/kafka-protocol";
import { testBatch } from "@stratalog/partition/testing";
import type { KafkaGroups, TransactionCoordinator, TransactionDetails } from "@stratalog/services";
import { fakeKafkaGroups } from "@stratalog/services/testing";
import { describe, expect, it, vi } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";
import { startSecuredKafkaPort } from "../../testing/secured-kafka-port.ts";
import type { WireClient } from "../../testing/wire-client.ts";

const ID = { transactionalId: "billing" };
const PRODUCER = { ...ID, producerId: 2 ** 52 + 7, producerEpoch: 3 };
const WRITER = { ...ID, producerId: PRODUCER.producerId, epoch: 3 };
const IDLE: TransactionDetails = {
  ...WRITER,
  timeoutMs: 60_000,
  phase: "idle",
  lastOutcome: undefined,
  openedAtMs: undefined,
  partitions: [],
};

/** A coordinator that accepts everything, and has led since before every connection. */
function scriptedCoordinator() {
  const none = async () => {};
  return {
    findCoordinator: async () => brokerId(1),
    leadingSinceMs: vi.fn(() => 0),
    init: vi.fn<TransactionCoordinator["init"]>(async () => ({ ...WRITER, number: 1 })),
    add: vi.fn<TransactionCoordinator["add"]>(none),
    end: vi.fn<TransactionCoordinator["end"]>(async () => undefined),
    abort: async () => false,
    forget: none,
    describe: vi.fn<TransactionCoordinator["describe"]>(async () => IDLE),
    list: vi.fn<TransactionCoordinator["list"]>(async () => [IDLE]),
  } satisfies TransactionCoordinator;
}

async function setUp() {
  const transactions = scriptedCoordinator();
  const port = await startKafkaPort({ transactionCoordinator: transactions });
  const commitEach = vi.fn<KafkaGroups["commitEach"]>(async ({ offsets }) =>
    offsets.map((offset) => ({ ...offset, refusal: undefined })),
  );
  port.coordinator.kafkaGroups = fakeKafkaGroups({ commitEach });
  return { ...port, transactions, commitEach };
}

function nameOf(code: number | undefined): string | undefined {
  return Object.entries(KAFKA_ERRORS).find(([, number]) => number === code)?.[0];
}

async function init(client: WireClient, version: number, more = {}) {
  const request = { ...ID, transactionTimeoutMs: 9_000, ...more };
  return nameOf((await client.call(initProducerIdApi, version, request)).errorCode);
}

async function add(
  client: WireClient,
  version: number,
  topics = [{ name: "orders", partitions: [0] }],
) {
  const { resultsByTopicV3AndBelow: results } = await client.call(addPartitionsToTxnApi, version, {
    v3AndBelowTransactionalId: ID.transactionalId,
    v3AndBelowProducerId: PRODUCER.producerId,
    v3AndBelowProducerEpoch: PRODUCER.producerEpoch,
    v3AndBelowTopics: topics,
  });
  const partitions = results.flatMap(({ resultsByPartition }) => resultsByPartition);
  return partitions.map(({ partitionErrorCode }) => nameOf(partitionErrorCode)).join();
}

async function addGroup(client: WireClient, version: number) {
  const request = { ...PRODUCER, groupId: "g" };
  return nameOf((await client.call(addOffsetsToTxnApi, version, request)).errorCode);
}

async function commitOffset(client: WireClient, version: number, more = {}) {
  const partitions = [{ partitionIndex: 0, committedOffset: 5, committedMetadata: null }];
  const request = { ...PRODUCER, groupId: "g", topics: [{ name: "orders", partitions }], ...more };
  const { topics } = await client.call(txnOffsetCommitApi, version, request);
  return nameOf(topics[0]?.partitions[0]?.errorCode);
}

async function end(client: WireClient, version: number, more = {}) {
  const request = { ...PRODUCER, committed: true, ...more };
  return nameOf((await client.call(endTxnApi, version, request)).errorCode);
}

describe("a transactional producer", () => {
  it("reaches the coordinators with what it sent", async () => {
    await using port = await setUp();
    const client = await port.connect();
    const member = { memberId: "m", generationIdOrMemberEpoch: 4 };
    expect([
      await init(client, 4),
      await init(client, 4, PRODUCER),
      await add(client, 3),
      await addGroup(client, 3),
      await commitOffset(client, 3, member),
      await end(client, 3, { committed: false }),
    ]).toEqual(Array.from({ length: 6 }, () => "NONE"));
    const { transactions, commitEach } = port;
    expect(transactions.init.mock.calls.flat()).toEqual([
      { ...ID, timeoutMs: 9_000 },
      { ...ID, timeoutMs: 9_000, previous: { producerId: WRITER.producerId, epoch: 3 } },
    ]);
    expect(transactions.add.mock.calls.flat()).toEqual([
      { ...WRITER, partitions: [{ topic: "orders", partitions: [0] }], groupIds: [] },
      { ...WRITER, partitions: [], groupIds: ["g"] },
    ]);
    expect(commitEach.mock.calls.flat()).toMatchObject([
      {
        transaction: WRITER,
        committer: { memberId: "m", generation: 4 },
        offsets: [{ offset: 5 }],
      },
    ]);
    expect(transactions.end.mock.calls.flat()).toEqual([{ ...WRITER, outcome: "aborted" }]);
  });

  it.each<[ErrorCode, string, string?]>([
    ["PRODUCER_FENCED", "PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH"],
    ["TRANSACTION_ABORTED", "INVALID_PRODUCER_EPOCH"],
    ["TRANSACTION_NOT_FOUND", "INVALID_PRODUCER_ID_MAPPING"],
    ["INVALID_TRANSACTION_STATE", "INVALID_TXN_STATE"],
    ["INVALID_TRANSACTION_TIMEOUT", "INVALID_TRANSACTION_TIMEOUT"],
    ["TRANSACTION_LIMIT", "POLICY_VIOLATION"],
    ["CONCURRENT_TRANSACTIONS", "CONCURRENT_TRANSACTIONS"],
    ["OUTCOME_UNKNOWN", "NOT_COORDINATOR"],
    ["REQUEST_TIMED_OUT", "COORDINATOR_NOT_AVAILABLE"],
  ])("gets %s as %s", async (code, error, oldError = error) => {
    await using port = await setUp();
    const client = await port.connect();
    for (const method of ["init", "add", "end"] as const) {
      port.transactions[method].mockRejectedValue(new CodedError(code, "refused"));
    }
    const errorsIn = async (initVersion: number, version: number) => [
      await init(client, initVersion),
      await add(client, version),
      await addGroup(client, version),
      await end(client, version),
    ];
    expect(new Set(await errorsIn(4, 2))).toEqual(new Set([error]));
    expect(new Set(await errorsIn(3, 1))).toEqual(new Set([oldError]));
  });

  it("is a new instance when it names a producer id that no transactional id can have", async () => {
    await using port = await setUp();
    await init(await port.connect(), 4, { producerId: 0, producerEpoch: 0 });
    expect(port.transactions.init.mock.calls.flat()).toEqual([{ ...ID, timeoutMs: 9_000 }]);
  });

  it("adds no partition when one is unknown", async () => {
    await using port = await setUp();
    const topics = [{ name: "orders", partitions: [0, 9] }];
    expect(await add(await port.connect(), 3, topics)).toBe(
      "OPERATION_NOT_ATTEMPTED,UNKNOWN_TOPIC_OR_PARTITION",
    );
    expect(port.transactions.add).not.toHaveBeenCalled();
  });

  it("gets a member's old epoch as an error after which clients abort and go on", async () => {
    await using port = await setUp();
    const refused = { topic: "orders", partition: 0, refusal: "STALE_MEMBER_EPOCH" } as const;
    port.commitEach.mockResolvedValue([refused]);
    expect(await commitOffset(await port.connect(), 3)).toBe("ILLEGAL_GENERATION");
  });

  it("is told why its id is none, with an error that ends librdkafka's search", async () => {
    await using port = await setUp();
    const request = { key: "x".repeat(250), keyType: 1 };
    expect(await (await port.connect()).call(findCoordinatorApi, 3, request)).toMatchObject({
      errorCode: KAFKA_ERRORS.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
      errorMessage: expect.stringContaining("1 to 249 characters"),
    });
  });

  it("needs the right on its id, and on each topic and group", async () => {
    const transactionCoordinator = scriptedCoordinator();
    await using port = await startSecuredKafkaPort({ transactionCoordinator });
    port.coordinator.kafkaGroups = fakeKafkaGroups({});
    const errorsOf = async (client: WireClient) => [
      await add(client, 3),
      await addGroup(client, 3),
      await commitOffset(client, 3),
      await init(client, 4),
      await end(client, 3),
    ];
    const stranger = await port.connectAs("stranger", "write topic *", "read group *");
    expect(new Set(await errorsOf(stranger))).toEqual(
      new Set(["TRANSACTIONAL_ID_AUTHORIZATION_FAILED"]),
    );
    expect(await errorsOf(await port.connectAs("owner", "write transaction bill*"))).toEqual([
      "TOPIC_AUTHORIZATION_FAILED",
      "GROUP_AUTHORIZATION_FAILED",
      "GROUP_AUTHORIZATION_FAILED",
      "NONE",
      "NONE",
    ]);
  });
});

describe("the second protocol", () => {
  async function produce(client: WireClient, version: number) {
    const producer = { id: PRODUCER.producerId, epoch: 3, sequence: 0, isTransactional: true };
    const partitionData = [{ index: 0, records: testBatch({ producer }) }];
    const request = {
      ...ID,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: "orders", partitionData }],
    };
    const { responses } = await client.call(produceApi, version, request);
    return nameOf(responses[0]?.partitionResponses[0]?.errorCode);
  }

  it("begins with Produce 12, TxnOffsetCommit 5 and EndTxn 5", async () => {
    await using port = await setUp();
    const client = await port.connect();
    const produced = vi.spyOn(port.cluster.harness("orders", 0).replica, "produce");
    expect([await produce(client, 11), await produce(client, 12)]).toEqual([
      "INVALID_TXN_STATE",
      "INVALID_PRODUCER_ID_MAPPING",
    ]);
    expect(produced.mock.calls.map(([{ joinsAs }]) => joinsAs)).toEqual([undefined, "billing"]);
    for (const version of [4, 5]) {
      await commitOffset(client, version);
      await end(client, version);
    }
    const joins = port.commitEach.mock.calls.map(([{ transaction }]) => transaction?.joins);
    const raises = port.transactions.end.mock.calls.map(([{ raisesEpoch }]) => raisesEpoch);
    expect([joins, raises]).toEqual([
      [false, true],
      [undefined, true],
    ]);
  });

  it("answers an end with the next instance, and a fenced one with its own", async () => {
    await using port = await setUp();
    const client = await port.connect();
    const commit = () => client.call(endTxnApi, 5, { ...PRODUCER, committed: true });
    port.transactions.end.mockResolvedValueOnce({ producerId: 2 ** 52 + 9, epoch: 0 });
    expect([await commit(), await commit()]).toMatchObject([
      { errorCode: 0, producerId: 2 ** 52 + 9, producerEpoch: 0 },
      { errorCode: 0, producerId: PRODUCER.producerId, producerEpoch: 3 },
    ]);
  });

  it("tells a commit, and nothing else, to abort after a timeout", async () => {
    await using port = await setUp();
    const client = await port.connect();
    port.transactions.end.mockRejectedValue(new CodedError("TRANSACTION_ABORTED", "too late"));
    expect([
      await end(client, 5),
      await end(client, 5, { committed: false }),
      await end(client, 4),
    ]).toEqual(["TRANSACTION_ABORTABLE", "INVALID_PRODUCER_EPOCH", "INVALID_PRODUCER_EPOCH"]);
  });

  it("is doubted by a new coordinator of its group once, not in every transaction", async () => {
    await using port = await setUp();
    const client = await port.connect();
    await client.call(apiVersionsApi, 0, {});
    const movedAtMs = machineClock.monotonicMs();
    port.transactions.leadingSinceMs.mockReturnValue(movedAtMs);
    const { commitEach } = port;
    port.coordinator.kafkaGroups = fakeKafkaGroups({ commitEach, leadingSinceMs: () => movedAtMs });
    expect([
      await commitOffset(client, 5),
      await commitOffset(client, 5),
      await end(client, 5),
      await commitOffset(client, 5, { producerEpoch: 4 }),
    ]).toEqual(["COORDINATOR_LOAD_IN_PROGRESS", "NONE", "NONE", "NONE"]);
  });

  it("needs the rights that adding a partition or group does", async () => {
    await using port = await startSecuredKafkaPort({
      transactionCoordinator: scriptedCoordinator(),
    });
    port.coordinator.kafkaGroups = fakeKafkaGroups({});
    const errorsOf = async (client: WireClient) => [
      await produce(client, 12),
      await commitOffset(client, 5),
      await end(client, 5),
    ];
    const stranger = await port.connectAs("stranger", "write topic *", "read group *");
    expect(new Set(await errorsOf(stranger))).toEqual(
      new Set(["TRANSACTIONAL_ID_AUTHORIZATION_FAILED"]),
    );
    expect(await errorsOf(await port.connectAs("owner", "write transaction bill*"))).toEqual([
      "TOPIC_AUTHORIZATION_FAILED",
      "GROUP_AUTHORIZATION_FAILED",
      "NONE",
    ]);
  });
});

describe("a request that may be late", () => {
  const LOADING = "COORDINATOR_LOAD_IN_PROGRESS";

  /** Connections that the broker has accepted in this order. */
  async function oldAndNew(port: Awaited<ReturnType<typeof setUp>>) {
    const accepted = async () => {
      const client = await port.connect();
      await client.call(apiVersionsApi, 0, {});
      return client;
    };
    return [await accepted(), await accepted()] as const;
  }

  it.each([
    ["AddPartitionsToTxn", add, 1, LOADING],
    ["AddOffsetsToTxn", addGroup, 1, LOADING],
    ["EndTxn", end, 1, LOADING],
    ["TxnOffsetCommit", commitOffset, 3, LOADING],
    ["TxnOffsetCommit", commitOffset, 1, "UNKNOWN_TOPIC_OR_PARTITION"],
  ] as const)("%s has no effect until it is repeated", async (_api, send, version, error) => {
    await using port = await setUp();
    const { add: added, end: ended } = port.transactions;
    const effectCount = () =>
      [added, ended, port.commitEach].flatMap(({ mock }) => mock.calls).length;
    const [abandoned, live] = await oldAndNew(port);
    expect([await send(live, version), await send(abandoned, version)]).toEqual(["NONE", error]);
    expect(effectCount()).toBe(1);
    expect([await send(abandoned, version), effectCount()]).toEqual(["NONE", 2]);
  });

  it("is not taken for late because of a fenced instance, or of the producer's group", async () => {
    await using port = await setUp();
    const [older, newer] = await oldAndNew(port);
    await end(newer, 1, { producerEpoch: 2 });
    await commitOffset(newer, 1);
    expect(await end(older, 1)).toBe("NONE");
  });

  it("is doubted by a new coordinator, unless its client would not repeat it", async () => {
    await using port = await setUp();
    const [kafkajs, librdkafka] = await oldAndNew(port);
    const software = { clientSoftwareName: "librdkafka", clientSoftwareVersion: "2" };
    await librdkafka.call(apiVersionsApi, 3, software);
    const afterMove = async (client: WireClient, version: number) => {
      port.transactions.leadingSinceMs.mockReturnValue(machineClock.monotonicMs());
      return await end(client, version);
    };
    expect([
      await afterMove(kafkajs, 1),
      await afterMove(kafkajs, 0),
      await afterMove(librdkafka, 1),
    ]).toEqual(["NONE", LOADING, LOADING]);
  });

  it("is not doubted after a new instance's InitProducerId, but after a repeated one", async () => {
    await using port = await setUp();
    const [client] = await oldAndNew(port);
    const afterInit = async (previous: object) => {
      port.transactions.leadingSinceMs.mockReturnValue(machineClock.monotonicMs());
      await init(client, 4, previous);
      return await end(client, 3);
    };
    expect([await afterInit({}), await afterInit(PRODUCER)]).toEqual(["NONE", LOADING]);
  });
});

it("an offset that a transaction may change is refused to a reader who asks for stable ones", async () => {
  await using port = await setUp();
  port.coordinator.fetchOffsets = async (_groupId, _partitions, onPending) => [
    { topic: "orders", partition: 0, offset: 1, metadata: "", isPending: onPending === "mark" },
  ];
  const client = await port.connect();
  const errorWith = async (requireStable: boolean) => {
    const request = { groups: [{ groupId: "g", topics: null }], requireStable };
    const { groups } = await client.call(offsetFetchApi, 8, request);
    return nameOf(groups[0]?.topics[0]?.partitions[0]?.errorCode);
  };
  expect([await errorWith(false), await errorWith(true)]).toEqual([
    "NONE",
    "UNSTABLE_OFFSET_COMMIT",
  ]);
});

describe("an operator", () => {
  const partitions = [{ topic: "orders", partitions: [1] }];
  const open = { ...IDLE, phase: "open", openedAtMs: Date.now() - 60_000, partitions } as const;

  it("describes open and unknown ids", async () => {
    await using port = await setUp();
    port.transactions.describe.mockResolvedValueOnce(open);
    port.transactions.describe.mockRejectedValue(new CodedError("TRANSACTION_NOT_FOUND", "no"));
    const request = { transactionalIds: ["billing", "nobody"] };
    const answer = await (await port.connect()).call(describeTransactionsApi, 0, request);
    expect(answer.transactionStates).toMatchObject([
      {
        ...PRODUCER,
        transactionState: "Ongoing",
        transactionStartTimeMs: open.openedAtMs,
        topics: partitions,
      },
      { transactionalId: "nobody", errorCode: KAFKA_ERRORS.TRANSACTIONAL_ID_NOT_FOUND },
    ]);
  });

  it.each([
    [{}, "Ongoing,CompleteAbort", []],
    [{ stateFilters: ["CompleteAbort", "Dead"] }, "CompleteAbort", []],
    [{ stateFilters: ["Open"] }, "", ["Open"]],
    [{ producerIdFilters: [8] }, "CompleteAbort", []],
    [{ durationFilter: 30_000 }, "Ongoing", []],
    [{ durationFilter: 3_600_000 }, "", []],
  ])("lists with %j: %s", async (filters, states, unknown) => {
    await using port = await setUp();
    const aborted = { ...IDLE, producerId: 8, lastOutcome: "aborted" } as const;
    port.transactions.list.mockResolvedValue([open, aborted]);
    const request = { stateFilters: [], producerIdFilters: [], ...filters };
    const answer = await (await port.connect()).call(listTransactionsApi, 1, request);
    expect(answer.transactionStates.map((one) => one.transactionState).join()).toBe(states);
    expect(answer.unknownStateFilters).toEqual(unknown);
  });
});
