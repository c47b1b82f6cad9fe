import { afterAll, beforeAll, expect, test } from "vitest";
import { flipStoredBit } from "../../kit/faults/flip-stored-bit.ts";
import { ORDER_TEXT, orderEvents, SINGLE_EVENTS } from "../../kit/loads/order-events.ts";
import { compressedSegments, plainPaths, segmentsWith } from "../../kit/observers/segment-files.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { Bank } from "./bank.ts";
import { BACKOFF, ErasingCluster, LATE, QUICK } from "./erasing-cluster.ts";
import { findInFiles } from "./find-text.ts";

/** Three brokers and the archive. */
const EVERYWHERE = 4;

let cluster: ErasingCluster;
beforeAll(async () => void (cluster = await ErasingCluster.start(3)));
afterAll(() => cluster[Symbol.asyncDispose]());

async function filled(topic: string): Promise<Bank> {
  await cluster.createTopic(topic);
  return await Bank.fill(cluster, topic, EVERYWHERE);
}

const only = (text: string) => (waits: string[]) => waits.length === 1 && waits[0].includes(text);
const onAll = (text: string) => (waits: string[]) =>
  waits.filter((wait) => wait.includes(text)).length === 3;

async function restart(brokerId: number, settings: object): Promise<void> {
  const broker = cluster.processes.broker(brokerId);
  await broker.stop();
  Object.assign(broker.plan.settings, settings);
  await broker.start();
}

test("no file and no object has an erased entity's events or snapshots", async () => {
  const { log } = cluster;
  await cluster.createTopic("states", { ...QUICK, "cleanup.policy": "compact" });
  const bank = await filled("bank");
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
  await restart(1, {});
  expect(await findInFiles(`${cluster.dataDirectory(1)}/kv`, [errors.ann])).not.toEqual([]);

  await queue.cancel(ann);
  await cluster.expectErased(written, [errors.ann, codes.ann]);
  const error = { code: codes.bob, message: errors.bob };
  expect(await queue.wait(bob)).toMatchObject({ outcome: "dead", error });
  expect(await findInFiles(`${cluster.dataDirectory(1)}/groups`, [errors.bob])).not.toEqual([]);
});

test("every replica erases from compressed segments, which stay compressed", async () => {
  const [topic, { log, processes }] = ["compressed", cluster];
  const configure = (set: Record<string, string>) => log.admin().alterConfig(topic, { set });
  await cluster.createTopic(topic);
  await using producer = log.producer(SINGLE_EVENTS);
  const others = orderEvents(0, 300);
  await Promise.all(others.map((value) => producer.send({ topic, key: "dee", value })));
  const bank = await Bank.fill(cluster, topic, EVERYWHERE);
  const inSlice = "ann's secret in a record that is larger than a block";
  await producer.send({ topic, key: "ann", value: JSON.stringify([...others, inSlice]) });
  await configure({ "segment.ms": "1000", "segment.compression.delay.ms": "0" });
  const texts = [...bank.texts, inSlice];
  await compressedSegments(processes.directory, ORDER_TEXT);
  for (const id of [1, 2, 3]) {
    const found = await findInFiles(`${cluster.dataDirectory(id)}/groups`, texts);
    expect(found).toMatchObject(texts.map((text) => ({ text, isCompressed: true })));
  }

  // A plain result would now stay plain.
  await configure({ "segment.compression.delay.ms": "3600000" });
  await cluster.expectErased(await bank.erase(log), texts);
  const left = await segmentsWith(processes.directory, ORDER_TEXT);
  expect([left.length, plainPaths(left)]).toEqual([3, []]);
  await bank.expectNeighboursOnly(log);
  await using accounts = log.stream({ topic });
  expect((await accounts.read("dee")).records.map((record) => record.text())).toEqual(others);
});

test("every replica erases in a topic with a queue and message ids, once the jobs are done", async () => {
  await cluster.createTopic("mailed", { ...QUICK, "message.id.window.ms": "1000" });
  await cluster.log.admin().createQueue({ name: "mail", topic: "mailed" });
  const bank = await Bank.fill(cluster, "mailed", EVERYWHERE);
  const written = await bank.erase(cluster.log);
  await cluster.waitFor(written, "the job", onAll("queue mail has the waiting job 0/0"));

  await using _worker = await cluster.log.queue({ name: "mail" }).work({ handler: () => {} });
  await cluster.expectErased(written, bank.texts);
  await bank.expectNeighboursOnly(cluster.log);
});

test("a replica that was down holds the confirmation back, and erases when it returns", async () => {
  const bank = await filled("down");
  await cluster.processes.broker(3).kill();
  const written = await bank.erase(cluster.log);
  await cluster.waitFor(written, "the others", only("broker 3 cannot confirm"));
  expect(await cluster.placesOf(bank.secrets.shared)).toContain("broker 3");

  await cluster.processes.broker(3).start();
  await cluster.expectErased(written, bank.texts);
  await bank.expectNeighboursOnly(cluster.log);
});

test("the files that a move has set aside hold it back, and go within the deadline", async () => {
  const admin = cluster.log.admin();
  const brokerOf = async () => (await admin.describeTopic("moved")).partitions[0].replicas;
  await cluster.createTopic("moved", LATE, 1);
  const bank = await Bank.fill(cluster, "moved", 2);
  const [from] = await brokerOf();
  await admin.movePartition({ topic: "moved", partition: 0, brokers: [(from % 3) + 1] });
  await eventually("old files with the text", async () => {
    const found = await findInFiles(cluster.dataDirectory(from), bank.texts);
    return found.some(({ place }) => place.includes(".aside-"));
  });
  const written = await bank.erase(cluster.log);
  await cluster.waitFor(written, "the old files", (waits) =>
    waits.some((wait) => wait.startsWith("files") && wait.includes(".aside-")),
  );

  // repair.keep.files.ms would keep them for an hour.
  await admin.alterConfig("moved", { set: QUICK });
  await cluster.expectErased(written, bank.texts);
  await bank.expectNeighboursOnly(cluster.log);
});

test("a range that is repaired from a replica that has not erased is erased again", async () => {
  const admin = cluster.log.admin();
  await restart(3, { "log.cleaner.backoff.ms": 86_400_000 });
  const bank = await filled("repaired");
  const written = await bank.erase(cluster.log);
  await cluster.waitFor(written, "the others", only("the replica on broker 3"));
  // Only broker 3 then has this batch intact, with ann's event still in it.
  for (const id of [1, 2])
    await flipStoredBit(cluster.dataDirectory(id), "bob's none event in repaired");
  await admin.startScrub({ brokers: [1, 2] });
  const sources = async () => {
    const { brokers } = await admin.describeScrub({ brokers: [1, 2] });
    return brokers.flatMap(({ repaired }) => repaired.map(({ source }) => source));
  };
  await eventually("both repairs", async () => (await sources()).length === 2);
  expect(await sources()).toContain("broker 3");

  await restart(3, BACKOFF);
  await cluster.expectErased(written, bank.texts);
  await bank.expectNeighboursOnly(cluster.log);
});

test("a range without a good copy is named, and holds it back until its segment is deleted", async () => {
  const admin = cluster.log.admin();
  const [lost, secret] = ["an event that every replica loses", "the secret after the damage"];
  // A backup would be a good copy.
  const config = { ...QUICK, "remote.storage.enable": "false" };
  await admin.createTopic({ name: "damaged", partitions: 1, keyIndex: true, config });
  await using accounts = cluster.log.stream({ topic: "damaged" });
  await accounts.append("bob", [lost]);
  // This pass seals the segment, and removes its copy from the write-ahead log.
  await cluster.expectErased(await accounts.delete("cy", { erase: true, expected: "any" }), []);
  // A broker would repair the others from its cache.
  await Promise.all([1, 2, 3].map((id) => restart(id, {})));
  await accounts.append("ann", [secret]);
  for (const id of [1, 2, 3]) await flipStoredBit(cluster.dataDirectory(id), lost);
  const written = await accounts.delete("ann", { erase: true });
  await cluster.waitFor(written, "the damage", onAll("before offset 2 has a damaged range"));

  await admin.deleteRecords("damaged", { before: { offset: 2 } });
  await cluster.expectErased(written, [secret]);
});
