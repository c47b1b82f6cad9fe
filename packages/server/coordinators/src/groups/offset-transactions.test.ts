import { CodedError, type GroupId, type MemberId } from "@stratalog/base";
import { offsetFields, replayGroups } from "@stratalog/groups";
import type { CommitEach, CommitRequest, PendingRule } from "@stratalog/services";
import type { TransactionPhase, TransactionStatus } from "@stratalog/transactions";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { billingCluster, billingSteps } from "../testing/billing-group.ts";
import { ClassicMember } from "../testing/classic-member.ts";
import type { CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { PollingMember } from "../testing/polling-member.ts";
import { GROUPS_KIND } from "./groups-kind.ts";
import { rewound } from "./groups-recovery.ts";

const GROUP = "billing" as GroupId;
const WRITER = { producerId: 2 ** 52, epoch: 4, number: 9 };
const NOBODY = { memberId: "" as MemberId, generation: -1 };

let cluster: CoordinatorCluster;
/** What the transaction's coordinator answers. */
let answer: () => Promise<TransactionStatus | undefined>;
let askedCount: number;
const { soon, members } = billingSteps(() => cluster);

function statusIn(phase: TransactionPhase): TransactionStatus {
  return { transactionalId: "till", phase, epoch: 4, number: 9, isListed: true, openedAtMs: 0 };
}

function decide(phase: TransactionPhase): void {
  answer = async () => statusIn(phase);
}

beforeEach(async () => {
  cluster = await billingCluster();
  decide("open");
  askedCount = 0;
  for (const { hosts } of cluster.brokers) {
    vi.spyOn(hosts.of(GROUPS_KIND).context.transactions, "ask").mockImplementation(() => {
      askedCount += 1;
      return answer();
    });
  }
});

const leader = () => cluster.brokers.find((one) => one.coordinators.leads(GROUP))!;
const replica = () => leader().hosts.of(GROUPS_KIND).find(GROUP);
const settle = () => soon(replica().endTransaction(WRITER.producerId));
const offsetOf = (partition: number, offset: number, topic = "orders") => {
  return { topic, partition, offset, metadata: "" };
};

function send(offset: number, rest: Partial<CommitRequest> = {}): Promise<void> {
  const commit = { groupId: GROUP, offsets: [offsetOf(0, offset)], transaction: WRITER, ...rest };
  return leader().coordinators.commitOffsets(commit);
}

async function sendAs(committer: CommitEach["committer"], offset = offsetOf(0, 5)) {
  const commit = { groupId: GROUP, committer, offsets: [offset], transaction: WRITER };
  const [outcome] = await leader().coordinators.kafkaGroups.commitEach(commit);
  return outcome?.refusal ?? "accepted";
}

function fetch(onPending?: PendingRule, partitions = [0]) {
  return leader().coordinators.fetchOffsets(GROUP, [{ topic: "orders", partitions }], onPending);
}

async function committed(): Promise<number | undefined> {
  return (await soon(fetch()))[0]?.offset;
}

describe("offsets in a transaction", () => {
  it.each([
    ["committing", 5],
    ["aborting", -1],
    ["idle", -1],
  ] as const)("are %s with it, at a later leader too", async (phase, offset) => {
    await soon(send(5));
    expect(await committed()).toBe(-1);
    cluster.failOver(leader().id);
    await cluster.run(50);
    decide(phase);
    await settle();
    expect(await committed()).toBe(offset);
    expect(replica().machine.state.pendingWriters.size).toBe(0);
  });

  it.each([
    { number: 8, offset: -1 },
    { number: 9, offset: 5 },
    { number: 10, offset: -1 },
  ])("of number 9 end at $offset when $number commits", async (row) => {
    await soon(send(5, { transaction: { ...WRITER, number: undefined } }));
    cluster.failOver(leader().id);
    await cluster.run(50);
    answer = async () => ({ ...statusIn("committing"), number: row.number });
    await settle();
    expect(await committed()).toBe(row.offset);
  });

  it("are refused outside their transaction, and after its end", async () => {
    const codeOf = (changes: object) =>
      soon(send(5, { transaction: { ...WRITER, ...changes } })).catch(
        ({ code }: CodedError) => code,
      );
    expect(await codeOf({ number: 8 })).toBe("INVALID_TRANSACTION_STATE");
    expect(await codeOf({ epoch: 3 })).toBe("INVALID_PRODUCER_EPOCH");
    decide("committing");
    await settle();
    expect(await codeOf({})).toBe("INVALID_TRANSACTION_STATE");
    expect(replica().machine.state.groups.size).toBe(0);
  });

  it("do not send a client to the transaction's coordinator", async () => {
    answer = () => Promise.reject(new CodedError("NOT_COORDINATOR", "elsewhere"));
    await expect(soon(send(5))).rejects.toMatchObject({ code: "COORDINATOR_NOT_AVAILABLE" });
  });

  it("end with it while they are still in flight", async () => {
    await soon(replica().transactions.whenAdmitted(WRITER, async () => {}));
    const sent = send(5);
    decide("committing");
    await Promise.all([sent, settle()]);
    expect(await committed()).toBe(5);
  });

  it("are not settled without a quorum when the write in flight was refused", async () => {
    await soon(replica().transactions.whenAdmitted(WRITER, async () => {}));
    for (const { raft } of leader().hosted.values()) {
      vi.spyOn(raft, "confirmLeadership").mockRejectedValue(
        new CodedError("NOT_LEADER", "deposed"),
      );
    }
    send(5, { member: { memberId: "gone", memberEpoch: 1 } }).catch(() => {});
    decide("committing");
    await expect(settle()).rejects.toMatchObject({ code: "NOT_LEADER" });
  });

  it("need a new admission after the leadership was away", async () => {
    await soon(send(5));
    const first = leader();
    cluster.failOver(first.id);
    await cluster.run(50);
    decide("committing");
    await settle();
    cluster.failOver(leader().id);
    await cluster.run(50);
    expect(leader()).toBe(first);
    await expect(soon(send(6))).rejects.toMatchObject({ code: "INVALID_TRANSACTION_STATE" });
  });

  it.each([false, true])("end when no coordinator knows them (new leader: %s)", async (moves) => {
    await soon(send(5));
    if (moves) cluster.failOver(leader().id);
    answer = async () => undefined;
    await cluster.run(12_000);
    expect(replica().machine.state.pendingWriters.size).toBe(0);
    askedCount = 0;
    await cluster.run(30_000);
    expect(askedCount).toBe(0);
  });
});

describe("the member of a transaction", () => {
  it("of the SDK cannot commit a partition that it lost during the query", async () => {
    const [one] = await members(1);
    const member = { memberId: one!.memberId, memberEpoch: one!.memberEpoch };
    const query = Promise.withResolvers<TransactionStatus>();
    answer = () => query.promise;
    const sent = [0, 1, 2, 3].map((partition) =>
      send(5, { member, offsets: [offsetOf(partition, 5)] }).then(
        () => [partition],
        () => [],
      ),
    );
    await new PollingMember(cluster, GROUP, 1).poll();
    query.resolve(statusIn("open"));
    expect(one!.owned).toHaveLength(2);
    expect((await soon(Promise.all(sent))).flat()).toEqual(one!.owned);
  });

  it("that polls commits its own partitions, and topics that nobody is assigned", async () => {
    cluster.createTopic("returns", 1);
    const [one, two] = [new PollingMember(cluster, GROUP, 1), new PollingMember(cluster, GROUP, 2)];
    for (const member of [one, two, one, one, two]) await member.poll();
    const offsets = [
      offsetOf(one.owned[0]!, 5),
      offsetOf(two.owned[0]!, 5),
      offsetOf(0, 5, "returns"),
    ];
    const outcomes = await soon(Promise.all(offsets.map((each) => sendAs(one.committer, each))));
    expect(outcomes).toEqual(["accepted", "STALE_MEMBER_EPOCH", "accepted"]);
    expect(await soon(sendAs(NOBODY))).toBe("accepted");
    await expect(soon(send(5))).rejects.toMatchObject({ code: "UNKNOWN_MEMBER" });
  });

  it("of a classic group is fenced by a generation that began during the query", async () => {
    const one = new ClassicMember(cluster, GROUP);
    void one.run();
    await cluster.run(4_000);
    const query = Promise.withResolvers<TransactionStatus>();
    answer = () => query.promise;
    const late = sendAs(one.committer);
    void new ClassicMember(cluster, GROUP).run();
    await cluster.run(4_000);
    query.resolve(statusIn("open"));
    expect(await soon(late)).toBe("ILLEGAL_GENERATION");
    expect(await soon(sendAs(one.committer))).toBe("accepted");
    expect(await soon(sendAs(NOBODY))).toBe("accepted");
    expect(await soon(sendAs({ ...NOBODY, memberId: "gone" as MemberId }))).toBe("UNKNOWN_MEMBER");
  });

  it("of a classic group commits while it waits for its assignment", async () => {
    const one = new ClassicMember(cluster, GROUP);
    vi.spyOn(leader().coordinators.kafkaGroups, "sync").mockReturnValue(new Promise(() => {}));
    void one.run();
    await cluster.run(4_000);
    expect(replica().classic.find(GROUP)?.phase).toBe("completing");
    expect(await soon(sendAs(one.committer))).toBe("accepted");
  });
});

describe("a reader of offsets", () => {
  beforeEach(() => soon(send(5)));

  it("waits for a pending one, and only for those of its partitions", async () => {
    const waiting = fetch("wait");
    expect(await soon(fetch("wait", [1]))).toMatchObject([{ offset: -1 }]);
    await cluster.run(1_000);
    decide("committing");
    await settle();
    expect(await waiting).toEqual([offsetOf(0, 5)]);
  });

  it("is told to ask again when the transaction stays open", async () => {
    const refusal = fetch("wait").catch(({ code }: CodedError) => code);
    await cluster.run(6_000);
    expect(await refusal).toBe("COORDINATOR_NOT_AVAILABLE");
  });

  it("can have pending ones marked, and a description does not wait", async () => {
    const marked = await soon(fetch("mark", [0, 1]));
    expect(marked.map(({ isPending }) => isPending)).toEqual([true, undefined]);
    const all = await soon(leader().coordinators.fetchOffsets(GROUP, "all", "mark"));
    expect(all).toMatchObject([{ topic: "orders", partition: 0, isPending: true }]);
    expect((await soon(leader().coordinators.describeGroup(GROUP))).offsets).toEqual([]);
  });
});

it("a recovery sets pending offsets back, and keeps those that are within their partition", async () => {
  await soon(leader().coordinators.commitOffsets({ groupId: GROUP, offsets: [offsetOf(1, 50)] }));
  await soon(send(0, { offsets: [offsetOf(0, 60), offsetOf(1, 7)] }));
  const { state } = replica().machine;
  const end = { type: "pending-ended", groupId: GROUP, producerId: WRITER.producerId } as const;
  const records = rewound(state.groups.get(GROUP)!, () => 10);
  const offsetsAfter = (outcome: "committed" | "aborted") => {
    const { groups } = [...records, { ...end, outcome }].reduce(replayGroups, state);
    return offsetFields(groups.get(GROUP)!).map(({ offset }) => offset);
  };
  expect([offsetsAfter("committed"), offsetsAfter("aborted")]).toEqual([[10, 7], [10]]);
});
