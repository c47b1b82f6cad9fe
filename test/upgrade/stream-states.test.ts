import { silentLogger } from "@stratalog/base";
import { bytes, connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedProgram } from "../kit/repository/releases.ts";

const OLD = releasedProgram("0.4.0", "states of streams against brokers of 0.4.0") ?? "";

it.skipIf(OLD === "")("against 0.4.0, states are cached and updateStreams is refused", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 1 });
  cluster.broker(1).program = OLD;
  await cluster.startAll();
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  for (const name of ["bank", "snapshots"]) {
    await log.admin().createTopic({ name, partitions: 1, keyIndex: true });
  }
  const snapshots = { topic: "snapshots" };
  const sum = { initial: () => 1, fold: (state, event) => state + event };
  const open = () => log.stream({ topic: "bank", ...sum, snapshots, snapshotEvery: 1 });
  const [one, other] = [open(), open()];
  const double = { decide: (state) => [state] };
  for (const stream of [one, other, one]) await stream.update("ann", double);

  const refused = log.updateStreams(async (tx) => {
    await tx.update(one, "ann", double);
    tx.append(one, "bob", [1]);
  });
  await expect(refused).rejects.toMatchObject({ code: "UNSUPPORTED_VERSION" });
  await one.close();
  expect((await log.stream({ ...snapshots, value: bytes }).last("ann")).revision).not.toBe("none");
  expect(await open().load("ann")).toMatchObject({ state: 8, count: 3 });
  expect((await other.load("bob")).count).toBe(0);
});
