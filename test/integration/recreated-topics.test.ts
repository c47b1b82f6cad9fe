// Jobs and writes from before their topic was deleted and created again by another client.
import { silentLogger } from "@stratalog/base";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";

const OTHER_ORIGIN = { code: "INVALID_REQUEST", details: { subcode: "other-origin" } };
const LATER = { delayMs: 3_600_000 };
let cluster, admin;

beforeAll(async () => {
  cluster = await startTestCluster();
  admin = connect().admin();
});
afterAll(() => cluster.stop());

const connect = () => cluster.connect({ logger: silentLogger });
const andJson = (result) => [result, JSON.parse(JSON.stringify(result))];
const refuses = (call) => expect(call).rejects.toMatchObject(OTHER_ORIGIN);

it("refuses a job of the old topic, wherever it came from, in every call", async () => {
  const name = "statements";
  const create = () => admin.createQueue({ name, partitions: 1, keepResultsMs: 3_600_000 });
  await create();
  const log = connect();
  const queue = log.queue({ name });
  const added = await queue.add({ value: "ann" });
  const jobs = [added, await queue.get(added), ...(await queue.peek())];
  const worker = await queue.work({ handler: (job) => void jobs.push(job) });
  jobs.push(await queue.wait(added), await queue.get(added), ...(await queue.history()));
  await worker.close();
  jobs.push(...(await queue.addBatch([{ value: "ann" }])));
  jobs.push(await log.producer().transaction((tx) => tx.add(queue, { value: "ann" })));
  jobs.push({ address: added.address, origin: added.origin });
  expect(jobs.map(({ origin }) => origin)).toEqual(Array(10).fill(added.origin));

  await admin.deleteQueue(name);
  await admin.deleteTopic(name);
  await create();
  const fresh = await connect().queue({ name }).add({ value: "bob" }, LATER);
  const calls = jobs
    .flatMap(andJson)
    .flatMap((job) => [
      queue.get(job),
      queue.wait(job),
      queue.result(job),
      queue.cancel(job),
      queue.cancel(job, { abort: true }),
    ]);
  await Promise.all([...calls, queue.peek({ after: added })].map(refuses));

  // The client's cache still has the old topic.
  for (const job of [...andJson(fresh), added.address, { ...added, origin: "Europe/Paris" }]) {
    expect(await queue.get(job)).toMatchObject({ state: "delayed", origin: fresh.origin });
  }
  expect(await queue.cancel(await queue.add({ value: "cy" }, LATER))).toBe("cancelled");
});

it("refuses to wait for a write to the old topic, or in a view of it", async () => {
  const topic = "bank";
  const create = () => admin.createTopic({ name: topic, partitions: 1, keyIndex: true });
  const send = (log) => log.producer().send({ topic, key: "ann", value: 1 });
  await create();
  const [writer, reader, idle] = [connect(), connect(), connect()];
  await send(idle);
  const old = await send(writer);
  const stream = writer.stream({ topic, initial: () => 0, fold: (sum, event) => sum + event });
  const ofStream = [
    await stream.append("ann", [1]),
    await stream.update("ann", { decide: () => [1] }),
    await stream.update("ann", { decide: () => [] }),
    await writer.updateStreams((tx) => tx.append(stream, "ann", [1])),
    await stream.delete("ann"),
  ];
  const oldView = await reader.materialize({ topic, fold: () => 1 });

  await admin.deleteTopic(topic);
  await create();
  const log = connect();
  const fresh = [await send(log), await send(log), await send(log)];
  await admin.commitOffsets("totals", [{ topic, partition: 0, offset: 3n }]);
  const view = await log.materialize({ topic, fold: () => 1, follow: true });
  for (const to of [old, ...ofStream, [...fresh, old]].flatMap(andJson)) {
    await refuses(view.waitFor(to));
    await refuses(writer.admin().waitForGroup("totals", { to }));
  }
  await expect(oldView.waitFor(fresh)).rejects.toThrow("create a new view");
  for (const to of [fresh, { ...old }]) {
    await view.waitFor(to);
    await idle.admin().waitForGroup("totals", { to });
  }
});
