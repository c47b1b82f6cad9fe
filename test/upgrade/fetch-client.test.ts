// The fetch client and the HTTP gateway of 0.9.0, each with the other of this build.
import { createRequire } from "node:module";
import { join } from "node:path";
import { connect } from "@stratalog/client/fetch";
import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";
import { codeOf, readAll } from "../kit/clusters/enforced-cluster.ts";
import { packagesOf, releasedProgram } from "../kit/repository/releases.ts";
import { RunningProgram } from "../kit/strata/strata-process.ts";

const OLD = releasedProgram("0.9.0", "the fetch client and the gateway of 0.9.0") ?? "";

async function useEveryReleasedCall(log, sdk): Promise<void> {
  const topic = "carts";
  await sdk
    .admin()
    .createTopic({ name: topic, partitions: 3, keyIndex: true, deduplication: true });
  await sdk.admin().createQueue({ name: "echo", keepResultsMs: 600_000 });

  const records = Array.from({ length: 1_000 }, (_, at) => ({ key: `k${at % 7}`, value: at }));
  for (let count = 0; count < 2; count++) await log.producer().sendBatch({ topic, records });
  await log.producer().send({ topic, key: "k0", value: "\u2028", id: "one" });
  const replay = log.replay({ topic });
  const texts = [];
  for await (const record of replay) {
    if (texts.push(record.text()) === 1) await log.producer().sendBatch({ topic, records });
  }
  expect([texts.length, texts.includes("\u2028")]).toEqual([2_001, true]);
  expect(await readAll(log.replay({ topic, from: { cursor: replay.cursor } }))).toHaveLength(1_000);

  const carts = log.stream({ topic });
  const following = carts.follow({ key: "ann", from: "latest" });
  await following.start();
  const { revision } = await carts.append("ann", [1], { expected: "none", id: "two" });
  expect(await carts.read("ann")).toMatchObject({ events: [1], revision });
  expect((await following.next()).value).toMatchObject({ event: 1 });
  await following.return();

  await using worked = sdk.queue({ name: "echo" });
  await worked.work({ handler: (job) => job.json() });
  const queue = log.queue({ name: "echo" });
  expect(await queue.result(await queue.add({ value: [17] }))).toEqual([17]);
}

it.skipIf(OLD === "")("the fetch client of 0.9.0 works with this gateway", async () => {
  await using cluster = await startTestCluster({ http: true });
  await using sdk = cluster.connect();
  const released = createRequire(import.meta.url)(join(packagesOf(OLD), "client/lib/fetch.cjs"));
  await useEveryReleasedCall(released.connect({ url: cluster.httpUrl }), sdk);
});

it.skipIf(OLD === "")(
  "this client works with the gateway of 0.9.0, which refuses the new calls",
  async ({ onTestFinished }) => {
    await using cluster = await startTestCluster();
    await using sdk = cluster.connect();
    const args = [OLD, "http", "--port", "0", "--brokers", cluster.addresses.join()];
    const gateway = new RunningProgram(process.execPath, args);
    onTestFinished(() => void gateway.child.kill());
    await gateway.says("the gateway is listening");
    const [, url] = /"url":"([^"]*)"/.exec(gateway.stdout + gateway.stderr);
    const log = connect({ url });
    await useEveryReleasedCall(log, sdk);

    const carts = log.stream({ topic: "carts" });
    const calls = [
      carts.delete("ann"),
      carts.followEntity("ann").next(),
      log.queue({ name: "echo" }).cancel("0.0"),
    ];
    expect(await Promise.all(calls.map((call) => codeOf(call)))).toEqual(
      Array(3).fill("INVALID_REQUEST"),
    );
    expect((await carts.read("ann")).events).toEqual([1]);
  },
);
