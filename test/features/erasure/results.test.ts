// What workers have stored about an erased entity's jobs, on three broker processes and an archive.
import { afterAll, beforeAll, expect, test } from "vitest";
import { ErasingCluster, LATE, QUICK } from "./erasing-cluster.ts";

/** Three brokers and the archive. */
const EVERYWHERE = 4;
const DAY_MS = 86_400_000;

let cluster: ErasingCluster;
beforeAll(async () => void (cluster = await ErasingCluster.start(3)));
afterAll(() => cluster[Symbol.asyncDispose]());

async function queueOn(topic: string, config: Record<string, string>, settings = {}) {
  await cluster.createTopic(topic, config);
  await cluster.log.admin().createQueue({ name: topic, topic, keepResultsMs: DAY_MS, ...settings });
  return cluster.log.queue({ name: topic });
}

test("no file and no object has the results of an erased entity's jobs, and others keep theirs", async () => {
  const [topic, { log, processes }] = ["letters", cluster];
  const queue = await queueOn(topic, LATE);
  const keys = ["bob", ...Array.from({ length: 40 }, () => "ann"), "cem", "ann"];
  const handler = (job) => job.value && `the address of ${job.keyText()}`;
  await using worker = await queue.work({ handler });
  const jobs = [];
  for (const key of keys) {
    jobs.push(await queue.add({ key, value: 1 }));
    await queue.wait(jobs.at(-1));
  }
  await cluster.spread("the address of ann", EVERYWHERE);
  await using people = log.stream({ topic });
  const written = await people.delete("ann", { erase: true });
  await queue.wait(`0/${keys.length}`);
  await worker.close();

  // Both partitions get new leaders, which know nothing but their logs.
  for (const broker of processes.brokers) {
    await broker.stop();
    await broker.start();
  }
  await log.admin().alterConfig(topic, { set: QUICK });
  await cluster.expectErased(written, ["the address of ann"]);

  await expect(queue.result(jobs[1])).rejects.toMatchObject({ code: "RESULT_NOT_AVAILABLE" });
  expect(await queue.result(jobs[0])).toBe("the address of bob");
  const history = await queue.history();
  expect(history.map(({ address }) => address)).toEqual(["0/43", "0/41", "0/0"]);
  expect(await cluster.placesOf("the address of cem")).toHaveLength(EVERYWHERE);
});

test("an erasure waits for a job that is still running, and removes its result", async () => {
  const [topic, secret] = ["parcels", "the street of ann"];
  const queue = await queueOn(topic, QUICK, { holdsRecords: false });
  const [started, released] = [Promise.withResolvers(), Promise.withResolvers()];
  const handler = async (job) => {
    if (job.value === null) return null;
    started.resolve();
    await released.promise;
    return secret;
  };
  await using _worker = await queue.work({ handler });
  const job = await queue.add({ key: "ann", value: 1 });
  await started.promise;
  await using people = cluster.log.stream({ topic });
  const written = await people.delete("ann", { erase: true });
  const wait =
    "results: parcels/0: the results of queue parcels may still get one from the running job 0/0";
  await cluster
    .waitFor(written, "the running job", (waits) => waits.join() === wait)
    .finally(() => released.resolve());
  expect(await queue.wait(job)).toMatchObject({ outcome: "done" });
  await cluster.expectErased(written, [secret]);
});

test("the results of a deleted topic are erased while it can be restored", async () => {
  const [topic, secret, admin] = ["orders", "the order of ann", cluster.log.admin()];
  const queue = await queueOn(topic, { ...LATE, "erasure.ms": "20000" });
  await using worker = await queue.work({ handler: (job) => job.value && secret });
  await queue.add({ key: "ann", value: 1 });
  await cluster.spread(secret, EVERYWHERE);
  await using people = cluster.log.stream({ topic });
  await people.delete("ann", { erase: true });
  await queue.wait("0/1");
  await worker.close();
  await admin.deleteTopic(topic);
  await cluster.spread(secret, 0);
  expect(await admin.listDeletedTopics()).toMatchObject([{ name: topic }]);
});
