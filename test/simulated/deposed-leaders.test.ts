// A leader is frozen and cut off, its successor changes something, and the old leader then gets a
// request for which its own state says that there is nothing to do.
import { CONTROLLER_GROUP } from "@stratalog/base";
import { expect, test } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";

const ORDERS = { topic: "orders", partition: 0 };

/** Resolves with how the broker answers `request`, after the others have done `change` without it. */
async function answerOfDeposed(cluster: OperatedCluster, id: number, { change, request }) {
  const { node, services } = cluster.machine(id);
  node.pause();
  for (const other of cluster.serving) {
    cluster.network.cut(id, other.id);
    cluster.network.cut(other.id, id);
  }
  await cluster.pass(8_000);
  await change();
  const answer = request(services).then(
    () => "success",
    (error) => (error.retriable ? "try again" : error.code),
  );
  node.resume();
  return await cluster.settled(answer);
}

const controllerOf = (cluster: OperatedCluster) =>
  cluster.services.leaders.leaderOf(CONTROLLER_GROUP).leader;

test("a deposed controller does not say that a deleted topic exists", async () => {
  using cluster = await OperatedCluster.found(3, 0);
  const answer = await answerOfDeposed(cluster, controllerOf(cluster), {
    change: () => cluster.settled(cluster.services.topics.delete({ name: "orders" }, CALL)),
    request: ({ topics }) => topics.create({ name: "orders", config: {}, isDryRun: false }, CALL),
  });
  expect(answer).toBe("try again");
});

test("a deposed controller does not say that a partition is not moving", async () => {
  using cluster = await OperatedCluster.found(3, 1);
  await cluster.start(4);
  const answer = await answerOfDeposed(cluster, controllerOf(cluster), {
    change: () => {
      const move = { ...ORDERS, brokers: cluster.serving.map(({ id }) => id), isDryRun: false };
      return cluster.settled(cluster.services.repairs.move(move, CALL));
    },
    request: ({ repairs }) => repairs.cancelMove(ORDERS, CALL),
  });
  expect(answer).toBe("try again");
});

test("a deposed coordinator does not say that it has forgotten a committed offset", async () => {
  using cluster = await OperatedCluster.found(3, 0);
  const commit = (offset: number) => (groups) =>
    groups.commitOffsets(
      { groupId: "billing", offsets: [{ ...ORDERS, offset, metadata: "" }] },
      CALL,
    );
  await cluster.atCoordinator(commit(-1));
  const id = await cluster.settled(cluster.services.groups.findCoordinator("billing", CALL));
  const answer = await answerOfDeposed(cluster, id, {
    change: () => cluster.atCoordinator(commit(5)),
    request: ({ groups }) => commit(-1)(groups),
  });
  expect(answer).toBe("try again");
});

test("a deposed leader does not say that it has deleted all records", async () => {
  using cluster = await OperatedCluster.found(3, 0);
  const leader = await cluster.leader(0);
  await cluster.retried(0, () => leader.listOffset("latest"));
  const answer = await answerOfDeposed(cluster, cluster.leaderId(0), {
    change: () => cluster.produce(0, ["secret"]),
    request: () => leader.deleteRecords({ before: "end", timeoutMs: CALL.timeoutMs }),
  });
  expect(answer).toBe("try again");
});
