import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { replicaIdentity } from "@stratalog/base";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { type NumberedLoad, valueAt } from "../../test/kit/loads/numbered-load.ts";
import { readLog, withStoredLogs } from "../../test/kit/observers/stored-records.ts";
import type { Trial } from "./trial.ts";

/** The brokers of each group, by its name. */
type Placement = ReadonlyMap<string, readonly number[]>;

/** Kills and starts all brokers under load, then stops them and reads their disks. */
export async function checkEndState(trial: Trial): Promise<void> {
  const { cluster, admin, operator, load } = trial;
  const running = cluster.brokers.filter(({ isRunning }) => isRunning);
  await Promise.all(running.map((broker) => broker.kill()));
  await Promise.all(running.map((broker) => broker.start()));
  await operator.run("cluster health --wait 60");
  await operator.run("cluster repairs --watch");
  const recordCount = await load.finish();
  await eventually("no follower is behind", async () => {
    const { partitions, leaderlessCount } = await admin.describeReplication();
    const followers = partitions.flatMap((partition) => partition.followers);
    return leaderlessCount === 0 && followers.every(({ lagBatches }) => lagBatches === 0);
  });
  const placement = await settledPlacement(trial);
  for (const { plan } of running) {
    await eventually(`broker ${plan.id} has one directory for each of its replicas`, async () => {
      const directories = await readdir(join(plan.directory, "data", "groups"));
      return directories.length === namesOn(placement, plan.id).length;
    });
  }
  await Promise.all(running.map(async (broker) => assert.equal(await broker.stop(), 0)));
  for (const broker of running) await checkDisk(broker, placement, load);
  console.log(
    `${recordCount.toLocaleString("en-US")} acknowledged records are on all of their replicas, once and in ` +
      `order; the group got ${load.repeatedCount} twice; no file, learner or flag is left over`,
  );
}

async function settledPlacement({ admin, operator }: Trial): Promise<Placement> {
  const { brokers } = await admin.describeCluster();
  const flagged = brokers.filter(
    (each) => each.isFenced || each.isLeaving || each.isReplaced || each.isFull,
  );
  assert.deepEqual(flagged, []);
  const voters = brokers.filter((each) => each.isControllerVoter).map((each) => each.brokerId);
  const placement = new Map<string, readonly number[]>([["controller", voters]]);
  for (const { name, partitions } of await operator.topics()) {
    for (const { partition, replicas, move } of partitions) {
      assert.equal(move, undefined);
      placement.set(`${name}/${partition}`, replicas);
    }
  }
  for (const [name, ids] of placement) assert.equal(ids.length, 3, `${name} is on ${ids.join()}`);
  return placement;
}

function namesOn(placement: Placement, broker: number): readonly string[] {
  return [...placement].filter(([, ids]) => ids.includes(broker)).map(([name]) => name);
}

async function checkDisk(
  { plan }: BrokerProcess,
  placement: Placement,
  load: NumberedLoad,
): Promise<void> {
  const names = new Set<string>();
  await withStoredLogs(plan, async (logs) => {
    for (const { group, descriptor, state } of logs.groups()) {
      const { topic, partition = 0 } = descriptor;
      const name = topic === undefined ? "controller" : `${topic}/${partition}`;
      const where = `${name} on broker ${plan.id}`;
      names.add(name);
      assert.notEqual(state, "damaged", `${where} is damaged`);
      const log = logs.view(group);
      // A group that has never changed stores no membership.
      if (log.membership !== undefined) {
        const { voters, learners, votersOutgoing } = log.membership.confState;
        const brokers = new Set(voters.map((voter) => replicaIdentity(voter).brokerId));
        assert.deepEqual(
          { where, brokers, others: [...learners, ...votersOutgoing] },
          { where, brokers: new Set(placement.get(name)), others: [] },
        );
      }
      if (topic !== load.options.topic) continue;
      let count = 0;
      await readLog(log, partition, (_offset, value) =>
        assert.equal(value, valueAt(partition, count++)),
      );
      assert.equal(count, load.sentCounts[partition], `${where} has ${count} records`);
    }
  });
  assert.deepEqual(names, new Set(namesOn(placement, plan.id)));
}
