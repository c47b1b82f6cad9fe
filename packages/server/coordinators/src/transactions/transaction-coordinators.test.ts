import { type BrokerId, brokerId, CodedError, type GroupNumber } from "@stratalog/base";
import { topicByName } from "@stratalog/metadata";
import type { WriterRequest } from "@stratalog/services";
import { describe, expect, it, vi } from "vitest";
import { CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { TRANSACTIONS_KIND } from "./transactions-kind.ts";

const ID = "billing";
const ORDERS = [{ topic: "orders", partitions: [0, 1, 2] }];

/** Three brokers, and a topic whose partitions note what they learn when they are settled. */
class Rig extends CoordinatorCluster {
  readonly learnt: string[] = [];
  /** Partitions that fail. */
  readonly failing = new Set<number>();
  readonly groups: GroupNumber[] = [];

  static async start(): Promise<Rig> {
    const rig = new Rig(3);
    rig.createTopic("orders", 3);
    for (const { group, partition } of topicByName(rig.view.image, "orders")!.partitions) {
      rig.groups.push(group);
      rig.lead(partition, brokerId(2));
    }
    const found = rig.broker(1).transactions.findCoordinator(ID, { timeoutMs: 5_000 });
    await rig.host();
    await rig.settled(found);
    return rig;
  }

  lead(partition: number, leader: BrokerId): void {
    const group = this.groups[partition]!;
    const endTransaction = async (producerId: number): Promise<void> => {
      if (this.failing.has(partition)) throw new CodedError("NOT_LEADER", "no leader");
      const status = await this.broker(leader).link.ask(group, producerId);
      this.learnt.push(`${partition} ${status?.phase}`);
    };
    this.partitions.set(group, { leader, endTransaction });
    this.announceLeaders();
  }

  /** The coordinator of all ids. */
  get coordinator() {
    return this.brokers.find(({ hosts }) => hosts.of(TRANSACTIONS_KIND).leading().size > 0)!;
  }

  /** Lets time pass until a call has ended. */
  async settled<T>(call: Promise<T>): Promise<T> {
    let isSettled = false;
    call.finally(() => (isSettled = true)).catch(() => {});
    for (let stepMs = 1; !isSettled; stepMs = Math.min(50, stepMs + 1)) await this.run(stepMs);
    return call;
  }

  async open(transactionalId = ID): Promise<WriterRequest> {
    const { transactions } = this.coordinator;
    const instance = await this.settled(transactions.init({ transactionalId, timeoutMs: 10_000 }));
    const writer = { transactionalId, ...instance };
    await this.settled(transactions.add({ ...writer, partitions: ORDERS, groupIds: [] }));
    return writer;
  }

  commit(writer: WriterRequest): Promise<unknown> {
    return this.settled(this.coordinator.transactions.end({ ...writer, outcome: "committed" }));
  }

  addNext(writer: WriterRequest): Promise<void> {
    const request = { ...writer, number: writer.number! + 1, partitions: ORDERS, groupIds: [] };
    return this.coordinator.transactions.add(request);
  }

  async phase(): Promise<string> {
    return (await this.settled(this.coordinator.transactions.describe(ID))).phase;
  }
}

const ALL_COMMITTING = ["0 committing", "1 committing", "2 committing"];

describe("a commit", () => {
  it("is answered after one entry and one message each way, with no call to the own broker", async () => {
    const rig = await Rig.start();
    rig.lead(2, rig.coordinator.id);
    const writer = await rig.open();
    rig.calls.length = 0;
    let learnt: string[] = [];
    void rig.coordinator.transactions
      .end({ ...writer, outcome: "committed" })
      .then(() => (learnt = [...rig.learnt]));
    await rig.run(1);
    expect(rig.calls).toEqual([]);
    await rig.run(1);
    expect(learnt.toSorted()).toEqual(ALL_COMMITTING);
    expect(rig.calls).toEqual([
      { to: 2, method: "transaction.settle" },
      { to: 1, method: "transaction.state" },
    ]);
  });

  it("tells its participants which transaction it is", async () => {
    const rig = await Rig.start();
    const endTransaction = vi.fn(async () => {});
    rig.partitions.set(rig.groups[0]!, { leader: brokerId(2), endTransaction });
    const writer = await rig.open();
    await rig.commit(writer);
    expect(endTransaction.mock.calls).toMatchObject([
      [writer.producerId, { phase: "committing", number: writer.number, isListed: true }],
    ]);
  });

  it("is answered after a second when a partition fails, and holds up the next transaction", async () => {
    const rig = await Rig.start();
    const writer = await rig.open();
    rig.failing.add(1);
    await rig.commit(writer);
    await expect(rig.settled(rig.addNext(writer))).rejects.toMatchObject({
      code: "CONCURRENT_TRANSACTIONS",
    });
    const added = rig.addNext(writer);
    await rig.run(1_000);
    rig.failing.clear();
    await rig.settled(added);
    expect(rig.learnt.toSorted()).toEqual(ALL_COMMITTING);
  });

  it("is carried out by the next coordinator, which answers its repeat", async () => {
    const rig = await Rig.start();
    const writer = await rig.open();
    rig.failing.add(1);
    await rig.commit(writer);
    rig.failOver(rig.coordinator.id);
    rig.failing.clear();
    await rig.run(20);
    expect(rig.learnt).toContain("1 committing");
    expect(await rig.phase()).toBe("idle");
    await rig.commit(writer);
  });

  it("goes to a partition's new leader without waiting for the silent one", async () => {
    const rig = await Rig.start();
    const writer = await rig.open();
    rig.silent.add(brokerId(2));
    void rig.coordinator.transactions.end({ ...writer, outcome: "committed" });
    await rig.run(100);
    for (const partition of [0, 1, 2]) rig.lead(partition, brokerId(3));
    await rig.run(20);
    expect(rig.learnt).toEqual(ALL_COMMITTING);
  });

  it("finishes without a deleted topic, but not without one that the metadata lacks so far", async () => {
    const rig = await Rig.start();
    const writer = await rig.open();
    rig.partitions.clear();
    rig.change({ type: "delete-topic", name: "orders", isFinal: true });
    const { image, appliedIndex } = rig.view;
    rig.view.replace({ ...image, nextGroup: rig.groups[2]! }, appliedIndex);
    await rig.commit(writer);
    await rig.run(300);
    expect(await rig.phase()).toBe("committing");
    rig.view.replace(image, appliedIndex);
    await rig.run(300);
    expect(await rig.phase()).toBe("idle");
  });
});

describe("a transaction that has ended everywhere", () => {
  async function setUpEnded() {
    const rig = await Rig.start();
    const writer = await rig.open();
    await rig.commit(writer);
    const { machine } = rig.coordinator.hosts.of(TRANSACTIONS_KIND).find(ID);
    const stored: string[] = [];
    machine.onChange(({ records = [] }) => stored.push(...records.map(({ type }) => type)));
    return { rig, writer, machine, stored };
  }

  it("finishes in the entry that opens the next one", async () => {
    const { rig, writer, machine, stored } = await setUpEnded();
    await rig.run(5);
    const index = machine.appliedIndex;
    await rig.settled(rig.addNext(writer));
    expect([stored, machine.appliedIndex]).toEqual([["finished", "added"], index + 1]);
  });

  it("finishes by itself when none follows", async () => {
    const { rig, stored } = await setUpEnded();
    await rig.run(100);
    expect(stored).toEqual(["finished"]);
  });

  it("is idle for an operator at once", async () => {
    const { rig } = await setUpEnded();
    expect([...rig.coordinator.transactions.active()]).toEqual([]);
    expect(await rig.phase()).toBe("idle");
  });
});

describe("an open transaction", () => {
  it("is announced to its participants, in one message for each broker", async () => {
    const rig = await Rig.start();
    const admitTransaction = vi.fn();
    const group = rig.groups[0]!;
    rig.partitions.set(group, { ...rig.partitions.get(group)!, admitTransaction });
    const { producerId, number } = await rig.open();
    expect(rig.calls).toEqual([{ to: 2, method: "transaction.announce" }]);
    expect(admitTransaction.mock.calls).toMatchObject([[producerId, { phase: "open", number }]]);
  });

  it("times out from its first add, and a new coordinator grants the full time", async () => {
    const rig = await Rig.start();
    const writer = await rig.open();
    await rig.run(9_000);
    rig.failOver(rig.coordinator.id);
    await rig.run(9_000);
    const request = { ...writer, partitions: [], groupIds: ["readers"] };
    const added = rig.coordinator.transactions.add(request);
    await rig.host();
    await rig.settled(added);
    expect(await rig.settled(rig.coordinator.transactions.list())).toMatchObject([
      { phase: "open", partitions: [{ topic: "__groups" }, ...ORDERS] },
    ]);
    await rig.run(1_100);
    expect(rig.learnt).toEqual(["0 aborting", "1 aborting", "2 aborting"]);
    expect(await rig.phase()).toBe("idle");
    await expect(rig.commit(writer)).rejects.toMatchObject({ code: "TRANSACTION_ABORTED" });
  });

  it("does not inherit the deadline of the one before", async () => {
    const rig = await Rig.start();
    const writer = await rig.open();
    await rig.run(9_000);
    await rig.commit(writer);
    await rig.settled(rig.addNext(writer));
    await rig.run(9_000);
    expect(await rig.phase()).toBe("open");
  });

  it("is aborted by an operator, and by the next instance", async () => {
    const rig = await Rig.start();
    const { transactions } = rig.coordinator;
    const first = await rig.open();
    expect(await rig.settled(transactions.abort(ID))).toBe(true);
    expect(await rig.settled(transactions.abort(ID))).toBe(false);
    await expect(rig.commit(first)).rejects.toMatchObject({ details: { reason: "operator" } });
    const second = await rig.open();
    await rig.open();
    await expect(rig.commit(second)).rejects.toMatchObject({ code: "PRODUCER_FENCED" });
    expect(rig.learnt.filter((line) => line.endsWith("aborting"))).toHaveLength(6);
  });

  it("takes no partition that does not exist, and none of the cluster's own", async () => {
    const rig = await Rig.start();
    const writer = await rig.open();
    for (const [topic, partition] of [
      ["orders", 3],
      ["__transactions", 0],
    ] as const) {
      const request = { ...writer, partitions: [{ topic, partitions: [partition] }], groupIds: [] };
      await expect(rig.coordinator.transactions.add(request)).rejects.toMatchObject({
        code: "UNKNOWN_TOPIC_OR_PARTITION",
      });
    }
  });
});

describe("a coordinator", () => {
  it("that was deposed without knowing it refuses nothing, repeats nothing, answers no query", async () => {
    const rig = await Rig.start();
    const writer = await rig.open();
    await rig.commit(writer);
    // The fake still commits, so `finish` must not be left to share an entry with the first call.
    await rig.run(100);
    const { transactions, link, hosted } = rig.coordinator;
    for (const { raft } of hosted.values()) {
      raft.confirmLeadership = () => Promise.reject(new CodedError("NOT_LEADER", "deposed"));
    }
    const calls = [
      () => transactions.end({ ...writer, number: undefined, outcome: "committed" }),
      () => transactions.end({ ...writer, outcome: "aborted" }),
      () => transactions.abort("unknown"),
      () => link.ask(rig.groups[0]!, writer.producerId + 2),
    ];
    for (const call of calls) {
      await expect(rig.settled<unknown>(call())).rejects.toMatchObject({ retriable: true });
    }
  });

  it("forgets idle ids by itself", async () => {
    const rig = await Rig.start();
    const { transactions } = rig.coordinator;
    const transactionalId = "unnamed-00000000-0000-4000-8000-000000000001@ada";
    await rig.settled(transactions.init({ transactionalId, timeoutMs: 1 }));
    await rig.run(4_300_000);
    expect(await rig.settled(transactions.list())).toEqual([]);
  });
});

describe("a participant's query", () => {
  it("adds the asker for the current instance alone, and never waits", async () => {
    const rig = await Rig.start();
    const writer = await rig.open();
    const join = (epoch: number, transactionalId = ID) =>
      rig.settled(
        rig.broker(2).link.ask(rig.groups[0]!, writer.producerId, { transactionalId, epoch }),
      );
    rig.failing.add(1);
    const end = { ...writer, outcome: "committed", raisesEpoch: true } as const;
    expect(await rig.settled(rig.coordinator.transactions.end(end))).toMatchObject({ epoch: 1 });
    await expect(join(1)).rejects.toMatchObject({ code: "CONCURRENT_TRANSACTIONS" });
    rig.failing.clear();
    await rig.run(300);
    for (const status of [await join(0), await join(-1), await join(1, "other")]) {
      expect(status).toMatchObject({ phase: "idle", isListed: false });
    }
    expect(await join(1)).toMatchObject({ phase: "open", epoch: 1, isListed: true });
  });

  it("is answered as unknown only by a coordinator, which it creates if there is none", async () => {
    const rig = new Rig(3);
    const ask = () => rig.settled(rig.broker(2).link.ask(1, 2 ** 52));
    await expect(ask()).rejects.toMatchObject({ retriable: true });
    await rig.host();
    expect(await ask()).toBeUndefined();
    rig.silent.add(brokerId(1));
    await expect(ask()).rejects.toMatchObject({ code: "REQUEST_TIMED_OUT" });
  });
});
