// Erasure on real disks. test/simulated/erasure-obstacles.test.ts has what can hold it back.
import { afterAll, beforeAll, expect, test } from "vitest";
import { Bank } from "./bank.ts";
import { ErasingCluster, QUICK } from "./erasing-cluster.ts";
import { findInFiles } from "./find-text.ts";

/** Three brokers and the archive. */
const EVERYWHERE = 4;

let cluster: ErasingCluster;
beforeAll(async () => void (cluster = await ErasingCluster.start(3)));
afterAll(() => cluster[Symbol.asyncDispose]());

const onAll = (text: string) => (waits: string[]) =>
  waits.filter((wait) => wait.includes(text)).length === 3;

test("no file and no object has an erased entity's events or snapshots", async () => {
  const { log } = cluster;
  await cluster.createTopic("states", { ...QUICK, "cleanup.policy": "compact" });
  await cluster.createTopic("bank");
  const bank = await Bank.fill(cluster, "bank", EVERYWHERE);
  const inState = "what only the state of ann has";
  await using accounts = log.stream({
    topic: "bank",
    initial: () => ({ note: "" }),
    fold: (state, event) => (event === bank.secrets.alone ? { note: inState } : state),
    snapshots: { topic: "states" },
    snapshotEvery: 2,
  });
  await accounts.load("ann");
  await cluster.spread(inState, EVERYWHERE);

  const written = await accounts.delete("ann", { erase: true });
  await cluster.expectErased(written, [...bank.texts, inState]);
  await bank.expectNeighboursOnly(log);
  expect(await cluster.placesOf("bob's none event in bank")).toHaveLength(EVERYWHERE);
});

test("no file has the errors of an erased entity's jobs, and a later job keeps its own", async () => {
  const [topic, { log }] = ["mails", cluster];
  // Nothing in Ann's error repeats, so the compression of the key-value store cannot hide it.
  const errors = { ann: "Qz7Wx-Jv9Kp-Ann", bob: "550 Bob has moved" };
  await cluster.createTopic(topic);
  await log.admin().createQueue({ name: topic, topic, attempts: 1 });
  const queue = log.queue({ name: topic });
  const ann = await queue.add({ key: "ann", value: 1 });
  await using people = log.stream({ topic });
  const written = await people.delete("ann", { erase: true });
  const bob = await queue.add({ key: "bob", value: 2 });
  await cluster.waitFor(written, "Ann's job", onAll("has the waiting job 0/0"));

  // The errors come after the mark, and a restart puts them into a stored snapshot.
  const codes = { ann: "Hm3Ty-Gd8Lc", bob: "MOVED" };
  const errorOf = (key) => Object.assign(new Error(errors[key]), { code: codes[key] });
  const handler = (job) => job.value && Promise.reject(errorOf(job.keyText()));
  await using worker = await queue.work({ handler, onError: () => {} });
  await Promise.all([queue.wait(ann), queue.wait(bob)]);
  await worker.close();
  await cluster.spread(errors.ann, 3);
  expect(await cluster.placesOf(codes.ann)).toHaveLength(3);
  await cluster.processes.broker(1).stop();
  await cluster.processes.broker(1).start();
  expect(await findInFiles(`${cluster.dataDirectory(1)}/kv`, [errors.ann])).not.toEqual([]);

  await queue.cancel(ann);
  await cluster.expectErased(written, [errors.ann, codes.ann]);
  const error = { code: codes.bob, message: errors.bob };
  expect(await queue.wait(bob)).toMatchObject({ outcome: "dead", error });
  expect(await findInFiles(`${cluster.dataDirectory(1)}/groups`, [errors.bob])).not.toEqual([]);
});
