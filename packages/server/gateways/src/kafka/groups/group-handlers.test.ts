import { CodedError } from "@stratalog/base";
import { postponeTimers } from "@stratalog/base/testing";
import {
  consumerGroupHeartbeatApi,
  deleteGroupsApi,
  describeGroupsApi,
  findCoordinatorApi,
  heartbeatApi,
  joinGroupApi,
  KAFKA_ERRORS,
  leaveGroupApi,
  listGroupsApi,
  offsetCommitApi,
  offsetFetchApi,
  syncGroupApi,
} from "@stratalog/kafka-protocol";
import type { JoinAnswer, KafkaGroups } from "@stratalog/services";
import { fakeKafkaGroups, type KafkaGroupsCall } from "@stratalog/services/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";
import type { WireClient } from "../../testing/wire-client.ts";

const groupId = "billing";
const base64 = (text: string) => Buffer.from(text).toString("base64") as never;
const moved = new CodedError("NOT_COORDINATOR", "broker 2 coordinates the group");

/** A connection to a port whose coordinator gives these answers. */
async function connect(
  answers: Partial<KafkaGroups>,
): Promise<{ readonly client: WireClient; readonly calls: KafkaGroupsCall[] } & AsyncDisposable> {
  const port = await startKafkaPort();
  const calls: KafkaGroupsCall[] = [];
  port.coordinator.kafkaGroups = fakeKafkaGroups(answers, calls);
  const client = await port.connect();
  return { client, calls, [Symbol.asyncDispose]: () => port[Symbol.asyncDispose]() };
}

const joinRequest = {
  groupId,
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 60_000,
  memberId: "",
  groupInstanceId: "till-1",
  protocolType: "consumer",
  protocols: [{ name: "range", metadata: Buffer.from("topics") }],
};

const joined = {
  ok: true,
  memberId: "one",
  generation: 4,
  protocolType: "consumer",
  protocol: "range",
  leaderId: "one",
  skipAssignment: true,
  members: [{ memberId: "one", instanceId: "till-1", metadata: base64("topics") }],
} as unknown as JoinAnswer;

beforeEach(() => postponeTimers(30_000));

describe("JoinGroup", () => {
  it("passes the client's bytes on, and what its version can do", async () => {
    await using port = await connect({ join: () => Promise.resolve(joined) });
    const answer = await port.client.call(joinGroupApi, 9, joinRequest);
    expect(answer).toMatchObject({ generationId: 4, leader: "one", skipAssignment: true });
    expect(Buffer.from(answer.members[0]!.metadata).toString()).toBe("topics");
    await port.client.call(joinGroupApi, 0, joinRequest);
    await port.client.call(joinGroupApi, 9, { ...joinRequest, rebalanceTimeoutMs: 0 });
    const requests = port.calls.map(([, , request]) => request);
    const able = { canJoinTwice: true, canSkipAssignment: true, rebalanceTimeoutMs: 60_000 };
    const old = { canJoinTwice: false, canSkipAssignment: false, rebalanceTimeoutMs: 10_000 };
    expect(requests).toMatchObject([
      { ...able, instanceId: "till-1", clientId: "wire", clientAddress: "127.0.0.1" },
      old,
      { rebalanceTimeoutMs: 10_000 },
    ]);
    expect(requests[0]).toMatchObject({ protocols: [{ metadata: base64("topics") }] });
  });

  it("is refused in the form of the version, with the id that the member shall use", async () => {
    const refusal = { ok: false, code: "MEMBER_ID_REQUIRED", memberId: "new-1" } as never;
    await using port = await connect({ join: () => Promise.resolve(refusal) });
    const errorCode = KAFKA_ERRORS.MEMBER_ID_REQUIRED;
    const answer = await port.client.call(joinGroupApi, 9, joinRequest);
    expect(answer).toMatchObject({ errorCode, memberId: "new-1", protocolName: null });
    const older = await port.client.call(joinGroupApi, 5, joinRequest);
    expect(older).toMatchObject({ errorCode, memberId: "new-1", protocolName: "" });
  });

  it("ends when its connection does", async () => {
    let signal: AbortSignal | undefined;
    await using port = await connect({
      join: (_groupId, _request, given) => {
        signal = given;
        return new Promise(() => {});
      },
    });
    port.client.send(joinGroupApi, 5, joinRequest);
    await expect.poll(() => signal?.aborted).toBe(false);
    port.client[Symbol.dispose]();
    await expect.poll(() => signal?.aborted).toBe(true);
  });
});

it("SyncGroup hands the assignments over, and the member's own back", async () => {
  const synced = {
    ok: true,
    protocolType: "consumer",
    protocol: "range",
    assignment: base64("0,1"),
  } as const;
  await using port = await connect({ sync: () => Promise.resolve(synced) });
  const assignments = [{ memberId: "one", assignment: Buffer.from("0,1") }];
  const request = { groupId, generationId: 4, memberId: "one", assignments };
  const answer = await port.client.call(syncGroupApi, 5, request);
  expect(answer).toMatchObject({ errorCode: 0, protocolType: "consumer", protocolName: "range" });
  expect(Buffer.from(answer.assignment).toString()).toBe("0,1");
  expect(port.calls[0]?.[2]).toEqual({
    memberId: "one",
    generation: 4,
    assignments: [{ memberId: "one", assignment: base64("0,1") }],
  });
});

it("LeaveGroup has one error up to version 2, and then one for each member", async () => {
  const answers = [{ ok: true }, { ok: false, code: "UNKNOWN_MEMBER" }] as const;
  await using port = await connect({
    leave: (_groupId, members) => Promise.resolve(answers.slice(-members.length)),
  });
  const members = [{ memberId: "one" }, { memberId: "two" }];
  const errorCode = KAFKA_ERRORS.UNKNOWN_MEMBER_ID;
  const old = await port.client.call(leaveGroupApi, 2, { groupId, memberId: "two", members });
  expect(old.errorCode).toBe(errorCode);
  const list = await port.client.call(leaveGroupApi, 3, { groupId, members });
  expect(list).toMatchObject({ errorCode: 0, members: [{ errorCode: 0 }, { errorCode }] });
});

describe("offsets", () => {
  const partitions = [{ partitionIndex: 0, committedOffset: 7, committedMetadata: null }];
  const commit = { groupId, memberId: "", topics: [{ name: "orders", partitions }] };

  it("have an error for each partition", async () => {
    const refusal = "OFFSET_METADATA_TOO_LARGE";
    await using port = await connect({
      commitEach: () => Promise.resolve([{ topic: "orders", partition: 0, refusal }]),
    });
    const answer = await port.client.call(offsetCommitApi, 8, commit);
    const errorCode = KAFKA_ERRORS.OFFSET_METADATA_TOO_LARGE;
    expect(answer.topics).toEqual([
      { name: "orders", partitions: [{ partitionIndex: 0, errorCode }] },
    ]);
    const committer = { memberId: "", generation: -1 };
    expect(port.calls[0]?.[1]).toMatchObject({ committer, offsets: [{ offset: 7, metadata: "" }] });
  });

  it("of a group that moved have the error where the version has a place for it", async () => {
    await using port = await startKafkaPort();
    port.coordinator.fetchOffsets = () => Promise.reject(moved);
    const client = await port.connect();
    const topics = [{ name: "orders", partitionIndexes: [0] }];
    const errorCode = KAFKA_ERRORS.NOT_COORDINATOR;
    const one = await client.call(offsetFetchApi, 1, { groupId, topics });
    expect(one.topics).toMatchObject([{ partitions: [{ committedOffset: -1, errorCode }] }]);
    const two = await client.call(offsetFetchApi, 2, { groupId, topics });
    expect(two).toMatchObject({ errorCode, topics: [] });
    const eight = await client.call(offsetFetchApi, 8, { groups: [{ groupId, topics }] });
    expect(eight.groups).toEqual([{ groupId, errorCode, topics: [] }]);
  });

  it("are all asked for by null, and none by an empty list", async () => {
    await using port = await startKafkaPort();
    const stored = [{ topic: "orders", partition: 0, offset: -2, metadata: "" }];
    port.coordinator.fetchOffsets = (_, wanted) => Promise.resolve(wanted === "all" ? stored : []);
    const client = await port.connect();
    const all = await client.call(offsetFetchApi, 7, { groupId, topics: null });
    expect(all.topics).toMatchObject([{ partitions: [{ committedOffset: -2 }] }]);
    expect((await client.call(offsetFetchApi, 7, { groupId, topics: [] })).topics).toEqual([]);
    const topics = [{ name: "orders", partitionIndexes: [] }];
    const bare = await client.call(offsetFetchApi, 7, { groupId, topics });
    expect(bare.topics).toEqual([{ name: "orders", partitions: [] }]);
  });

  it("that are not committed are −1 without an error", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const topics = [{ name: "orders", partitionIndexes: [1] }];
    const answer = await client.call(offsetFetchApi, 5, { groupId, topics });
    const partition = { partitionIndex: 1, committedOffset: -1, committedLeaderEpoch: -1 };
    expect(answer.topics).toEqual([
      { name: "orders", partitions: [{ ...partition, metadata: "", errorCode: 0 }] },
    ]);
  });
});

describe("a broker that cannot serve a group", () => {
  it.each([
    [new CodedError("COORDINATOR_NOT_AVAILABLE", "no successor yet"), "NOT_COORDINATOR"],
    [new CodedError("OUTCOME_UNKNOWN", "handed over meanwhile"), "NOT_COORDINATOR"],
    [new CodedError("REQUEST_TIMED_OUT", "slow"), "COORDINATOR_NOT_AVAILABLE"],
  ] as const)("tells members after %s: %s", async (error, name) => {
    const fail = () => Promise.reject(error);
    await using port = await connect({ join: fail, sync: fail, heartbeat: fail, commitEach: fail });
    const { client } = port;
    const member = { groupId, memberId: "one", generationId: 1 };
    const topics = [
      {
        name: "orders",
        partitions: [{ partitionIndex: 0, committedOffset: 7, committedMetadata: "" }],
      },
    ];
    const answers = [
      await client.call(joinGroupApi, 5, joinRequest),
      await client.call(syncGroupApi, 3, { ...member, assignments: [] }),
      await client.call(heartbeatApi, 3, member),
      (await client.call(offsetCommitApi, 8, { ...member, topics })).topics[0]?.partitions[0],
    ];
    expect(answers.map((one) => one?.errorCode)).toEqual(answers.map(() => KAFKA_ERRORS[name]));
  });

  it("never answers FindCoordinator or ListGroups with NOT_COORDINATOR", async () => {
    await using port = await startKafkaPort();
    port.coordinator.findCoordinator = () => Promise.reject(moved);
    port.coordinator.listGroups = () => Promise.reject(moved);
    const client = await port.connect();
    const errorCode = KAFKA_ERRORS.COORDINATOR_NOT_AVAILABLE;
    expect(await client.call(findCoordinatorApi, 3, { key: groupId })).toMatchObject({ errorCode });
    expect(await client.call(listGroupsApi, 5, {})).toMatchObject({ errorCode });
  });
});

it("FindCoordinator answers with the address on the client's listener, one key or many", async () => {
  await using port = await startKafkaPort();
  const client = await port.connect();
  const one = await client.call(findCoordinatorApi, 0, { key: groupId });
  expect(one).toMatchObject({ errorCode: 0, nodeId: 1, host: "b1.test", port: 9010 });
  const many = await client.call(findCoordinatorApi, 4, { coordinatorKeys: ["a", "b"] });
  expect(many.coordinators).toMatchObject([{ key: "a", nodeId: 1 }, { key: "b" }]);
});

it("tools see both types of groups, each where Kafka shows it", async () => {
  const details = {
    groupId,
    phase: "preparing",
    protocolType: "connect",
    protocol: "",
    members: [],
  } as const;
  await using port = await startKafkaPort();
  port.coordinator.kafkaGroups = fakeKafkaGroups({
    describeClassic: (id) => Promise.resolve(id === groupId ? details : undefined),
  });
  port.coordinator.listGroups = () =>
    Promise.resolve([
      { groupId: "billing", state: "assigning", memberCount: 1, classic: details },
      { groupId: "mail", state: "stable", memberCount: 2 },
    ]);
  const client = await port.connect();
  const classic = { groupId, groupState: "PreparingRebalance", protocolType: "connect" };
  const assigned = { groupId: "mail", groupState: "Stable", protocolType: "consumer" };
  const { groups } = await client.call(listGroupsApi, 5, {});
  expect(groups).toEqual([
    { ...classic, groupType: "classic" },
    { ...assigned, groupType: "consumer" },
  ]);
  const stable = await client.call(listGroupsApi, 5, { statesFilter: ["stable"] });
  expect(stable.groups).toHaveLength(1);
  const described = await client.call(describeGroupsApi, 5, { groups: [groupId, "mail"] });
  expect(described.groups).toMatchObject([classic, { errorCode: 0, groupState: "Dead" }]);
  const deleted = await client.call(deleteGroupsApi, 2, { groupsNames: ["mail"] });
  expect(deleted.results[0]?.errorCode).toBe(KAFKA_ERRORS.NON_EMPTY_GROUP);
});

describe("ConsumerGroupHeartbeat", () => {
  const beat = { groupId, memberId: "one", memberEpoch: 3 };

  it("tells an assignment that is as before from one that is empty", async () => {
    const answer = {
      ok: true,
      memberId: "one",
      memberEpoch: 3,
      heartbeatIntervalMs: 5_000,
    } as const;
    await using port = await connect({
      poll: ({ step }) => Promise.resolve({ ...answer, assigned: step === 3 ? undefined : [] }),
    });
    const same = await port.client.call(consumerGroupHeartbeatApi, 1, beat);
    expect(same).toMatchObject({ memberEpoch: 3, assignment: null });
    const first = {
      ...beat,
      memberEpoch: 0,
      subscribedTopicNames: ["orders"],
      topicPartitions: [],
      instanceId: "",
      rackId: "",
    };
    const empty = await port.client.call(consumerGroupHeartbeatApi, 1, first);
    expect(empty.assignment).toEqual({ topicPartitions: [] });
    const place = { groupId, memberId: "one", clientId: "wire", clientAddress: "127.0.0.1" };
    expect(port.calls.map(([, poll]) => poll)).toEqual([
      { ...place, step: 3 },
      { ...place, step: "join", topics: ["orders"], owned: [] },
    ]);
  });

  it("is refused with a reason, and without an epoch", async () => {
    const refusal = { ok: false, code: "FENCED_MEMBER_EPOCH", message: "join again" } as const;
    await using port = await connect({ poll: () => Promise.resolve(refusal) });
    expect(await port.client.call(consumerGroupHeartbeatApi, 0, beat)).toMatchObject({
      errorCode: KAFKA_ERRORS.FENCED_MEMBER_EPOCH,
      errorMessage: "join again",
      memberId: null,
      memberEpoch: 0,
    });
  });
});
