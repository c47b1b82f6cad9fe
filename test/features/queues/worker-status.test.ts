import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

const PATIENT = { interval: 20 };

test("a worker's status follows a broker that is killed and restarted", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 1 });
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  await log.admin().createQueue({ name: "mail" });
  const queue = log.queue({ name: "mail" });
  const worker = await queue.work({ handler() {} });
  const state = () => worker.status.state;
  await expect.poll(state, PATIENT).toBe("running");

  await cluster.broker(1).kill();
  await expect.poll(state, PATIENT).toBe("disconnected");
  expect(worker.status.error).toBeInstanceOf(Error);

  await cluster.broker(1).start();
  await expect.poll(state, PATIENT).toBe("running");
  expect(worker.status.error).toBeUndefined();
  expect((await queue.wait(await queue.add({ value: "hello" }))).outcome).toBe("done");

  await log.admin().deleteQueue("mail");
  await expect(worker.finished).rejects.toMatchObject({ code: "QUEUE_NOT_FOUND" });
  expect(worker.status).toMatchObject({ state: "closed", error: { code: "QUEUE_NOT_FOUND" } });
});
