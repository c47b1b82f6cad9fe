import {
  type BrokerId,
  CodedError,
  decodeUtf8Strict,
  encodeUtf8,
  type TopicId,
} from "@stratalog/base";
import { topicByName } from "@stratalog/metadata";
import { entryPayloadOf, type StateMachineDefinition } from "@stratalog/state-machine";
import { beforeEach, expect, test } from "vitest";
import type { CoordinatorSettings } from "../coordinator-kinds.ts";
import { GROUPS_KIND } from "../groups/groups-kind.ts";
import { type CoordinatorBroker, CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { TRANSACTIONS_KIND } from "../transactions/transactions-kind.ts";
import type { CoordinatorKind, ReplicaOpening } from "./coordinator-kind.ts";
import { CoordinatorTable } from "./coordinator-table.ts";
import { forgetSnapshot, readStored } from "./stored-coordinator.ts";

// A second kind of coordinator: bookmarks, each an offset of one partition.
type Marks = Readonly<Record<string, number>>;
const MARKED = { topicId: "marked" as TopicId, partition: 0 };

const MARKS: StateMachineDefinition<Marks, Marks, Marks, undefined> = {
  name: "bookmarks",
  initialState: () => ({}),
  handle: (_state, marks) => ({ ok: true, records: [marks], response: undefined }),
  replay: (state, marks) => ({ ...state, ...marks }),
  recordToJson: (marks) => marks,
  recordFromJson: (json) => json as Marks,
  encodeSnapshot: (state) => encodeUtf8(JSON.stringify(state)),
  decodeSnapshot: (bytes) => ({ ok: true, value: JSON.parse(decodeUtf8Strict(bytes)!) as Marks }),
};

async function openMarks(opening: ReplicaOpening<unknown>) {
  return {
    machine: await opening.openMachine(MARKS),
    stop: () => {
      stopCount++;
    },
  };
}

const BOOKMARKS: CoordinatorKind<unknown, Awaited<ReturnType<typeof openMarks>>> = {
  topic: "__bookmarks",
  noun: { one: "bookmark", many: "bookmarks" },
  partitionCount: () => 3,
  partitionOf: (key, count) => key.length % count,
  open: openMarks,
  forget: forgetSnapshot,
  recover: {
    async highestOffsets(stored) {
      const { state } = await readStored(MARKS, stored);
      return [{ ...MARKED, offset: Math.max(0, ...Object.values(state)) }];
    },
    async rewind(stored, endOf) {
      const { state, ...after } = await readStored(MARKS, stored);
      const end = endOf(MARKED.topicId, MARKED.partition) ?? Infinity;
      const beyond = Object.keys(state).filter((key) => state[key]! > end);
      return { after, payloads: beyond.map((key) => entryPayloadOf(MARKS, [{ [key]: end }])) };
    },
  },
};

const TABLE = new CoordinatorTable<CoordinatorSettings>([
  GROUPS_KIND,
  TRANSACTIONS_KIND,
  BOOKMARKS,
]);

let cluster: CoordinatorCluster;
let leader: BrokerId;
let stopCount: number;

const hostAt = (id: number) => cluster.broker(id).hosts.of(BOOKMARKS);
const otherThan = (id: BrokerId): CoordinatorBroker =>
  cluster.brokers.find((each) => each.id !== id)!;

async function mark(at: BrokerId, key: string, offset: number): Promise<void> {
  const replica = hostAt(at).find(key);
  const answer = hostAt(at).call(key, replica, replica.machine.submit({ [key]: offset }));
  await cluster.run(20);
  await answer;
}

beforeEach(async () => {
  stopCount = 0;
  cluster = new CoordinatorCluster(2, 2, TABLE);
  const found = hostAt(1).awaitLeader("page", 500);
  await cluster.run(100);
  await cluster.host();
  await cluster.run(50);
  leader = await found;
});

test("each kind gets its own topic at its first use, and they run side by side", async () => {
  const topic = (name: string) => topicByName(cluster.view.image, name);
  expect(topic("__bookmarks")).toMatchObject({ kind: "coordinator", partitions: { length: 3 } });
  expect(topic("__groups")).toBeUndefined();
  const found = cluster.broker(1).coordinators.findCoordinator("page", { timeoutMs: 500 });
  await cluster.run(100);
  await cluster.host();
  await cluster.run(50);
  const { coordinators } = cluster.broker(await found);
  cluster.createTopic("orders", 1);
  const offsets = [{ topic: "orders", partition: 0, offset: 3, metadata: "" }];
  const committed = coordinators.commitOffsets({ groupId: "page", offsets });
  await mark(leader, "page", 7);
  await committed;
  expect([...coordinators.ledGroups()]).toHaveLength(1);
  expect(hostAt(leader).find("page").machine.state).toEqual({ page: 7 });
});

test("a key is refused elsewhere in its kind's words, and its state follows a failover", async () => {
  await mark(leader, "page", 7);
  const next = otherThan(leader).id;
  expect(() => hostAt(next).find("page")).toThrow(`broker ${leader} coordinates bookmark page`);
  const former = hostAt(leader).find("page");
  cluster.failOver(leader);
  await cluster.run(20);
  expect(hostAt(next).find("page").machine.state).toEqual({ page: 7 });
  await expect(hostAt(leader).call("page", former, former.machine.read())).rejects.toMatchObject({
    code: "NOT_COORDINATOR",
    details: { leaderId: next },
  });
});

test("an answer that does not come times out", async () => {
  const never = new Promise(() => {});
  const answer = hostAt(leader).call("page", hostAt(leader).find("page"), never);
  const failure = answer.catch((error: unknown) => CodedError.from(error).code);
  await cluster.run(10_001);
  expect(await failure).toBe("REQUEST_TIMED_OUT");
});

test("a stopped replica is recovered and forgotten as the kind that its topic names", async () => {
  await mark(leader, "page", 7);
  const { group } = topicByName(cluster.view.image, "__bookmarks")!.partitions[1]!;
  const { store, hosted } = cluster.broker(leader);
  await hosted.get(group)!.replica.close("stop");
  expect(stopCount).toBe(1);
  expect(() => hostAt(leader).find("page")).toThrow(CodedError);

  const log = { lastIndex: 0, fetchFrames: () => Promise.resolve([]) };
  const kind = TABLE.kindOf("__bookmarks");
  const highest = () => kind.recover.highestOffsets({ store, group, log });
  expect(await highest()).toEqual([{ ...MARKED, offset: 7 }]);
  const { payloads } = await kind.recover.rewind({ store, group, log }, () => 5);
  expect(payloads).toEqual([entryPayloadOf(MARKS, [{ page: 5 }])]);
  await kind.forget(store, group);
  expect(await highest()).toEqual([{ ...MARKED, offset: 0 }]);
});

test("a topic of an unknown kind is not opened as another", async () => {
  const place = { partition: { partition: 0, group: 99 }, log: { dropPrefix: () => {} } };
  const opened = cluster.broker(1).hosts.open({ topic: { name: "__later" }, ...place });
  await expect(opened).rejects.toMatchObject({ code: "UNSUPPORTED_VERSION" });
});
