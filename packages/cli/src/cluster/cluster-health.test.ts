import type { ReplicationDescription } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import { problemsOf, singleCopyWarnings } from "./cluster-health.ts";

const broker = (brokerId: number, isFenced = false) => ({
  brokerId,
  address: `127.0.0.1:${9085 + 10 * brokerId}`,
  rack: "",
  isFenced,
  leaderCount: 1,
  replicaCount: 3,
  isControllerVoter: true,
});

const well: ReplicationDescription = {
  partitions: [],
  underReplicatedCount: 0,
  leaderlessCount: 0,
  damagedReplicaCount: 0,
  silentBrokers: [],
};

const short = (partition: number) => ({
  topic: "orders",
  partition,
  leader: 1,
  leaderEpoch: 2,
  followers: [{ brokerId: 3, lagBatches: 7, isInSync: false }],
});

describe("problemsOf", () => {
  it("finds no problem in a healthy cluster", () => {
    expect(problemsOf({ controller: 1, brokers: [broker(1), broker(2)] }, well)).toEqual([]);
  });

  it("blames a shared address for leaders that do not answer, and is healthy without any", () => {
    const cluster = { controller: 1, brokers: [broker(1), { ...broker(1), brokerId: 2 }] };
    expect(problemsOf(cluster, well)).toEqual([]);
    expect(problemsOf(cluster, { ...well, leaderlessCount: 4 })).toEqual([
      "4 partitions cannot be reached: several brokers advertise 127.0.0.1:9095",
    ]);
  });

  it("calls partitions leaderless if every broker that sends heartbeats has answered", () => {
    const silentBrokers = [{ brokerId: 2, reason: "ECONNREFUSED" }];
    const cluster = { controller: 1, brokers: [broker(1), broker(2, true)] };
    expect(problemsOf(cluster, { ...well, silentBrokers, leaderlessCount: 2 })).toContain(
      "2 partitions have no leader",
    );
  });

  it("names full disks, failing compaction and lag in the cluster's own state", () => {
    const problems = problemsOf(
      { controller: 1, brokers: [broker(1), { ...broker(2), isFull: true }, broker(3)] },
      {
        ...well,
        fullBrokers: [3],
        failingCompactions: [{ brokerId: 1, logCount: 2 }],
        underReplicatedInternal: ["controller"],
      },
    );
    expect(problems).toEqual([
      "the cluster's own state is under-replicated: controller",
      "the disk of broker 2 is full",
      "the disk of broker 3 is full",
      "broker 1 fails to compact 2 logs; its log says why",
    ]);
  });

  it("names every problem, and a fenced broker that does not answer only once", () => {
    const problems = problemsOf(
      { controller: undefined, brokers: [broker(1), broker(2), broker(3, true)] },
      {
        partitions: [0, 1, 2, 3, 4, 5].map(short),
        underReplicatedCount: 6,
        leaderlessCount: 2,
        damagedReplicaCount: 1,
        silentBrokers: [
          { brokerId: 2, reason: "ECONNREFUSED" },
          { brokerId: 3, reason: "refused" },
        ],
      },
    );
    expect(problems).toEqual([
      "there is no controller",
      "broker 3 is fenced: it sends no heartbeats",
      "broker 2 does not answer: ECONNREFUSED",
      "2 partitions could not be checked, because a broker does not answer",
      "6 partitions are under-replicated: orders/0, orders/1, orders/2, orders/3, orders/4 and 1 more",
      "1 replicas are damaged",
    ]);
  });
});

it("warns of a topic with one replica where three are possible", () => {
  const alone = [0, 1].map((partition) => ({ ...short(partition), topic: "notes", followers: [] }));
  const replication = { ...well, partitions: [short(0), ...alone] };
  expect(singleCopyWarnings({ brokers: [broker(1)] }, replication)).toEqual([]);
  expect(singleCopyWarnings({ brokers: [broker(1), broker(2), broker(3)] }, replication)).toEqual([
    expect.stringContaining("only one replica of notes, so"),
  ]);
});
