// What a transform with states does before its first record.
import { silentLogger } from "@stratalog/base";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";

const READING = { group: "meter", topics: ["usage"] };
const COUNTING = {
  states: { topic: "totals" },
  handler: (_record, { states }) => states.set("n", (states.get("n") ?? 0) + 1),
};

async function newLog() {
  const cluster = await startTestCluster();
  const log = cluster.connect({ logger: silentLogger });
  onTestFinished(async () => {
    await log.close();
    await cluster.stop();
  });
  await log.admin().createTopic({ name: "usage", partitions: 1 });
  const topicNames = async () => (await log.admin().listTopics()).map(({ name }) => name);
  /** Makes a member hold the only partition, and resolves once a transform waits beside it. */
  const startStandby = async (): Promise<void> => {
    const holder = log.consumer(READING);
    void holder.run({ handler: () => {} });
    await eventually("the first member has the partition", () => holder.assignment.length === 1);
    void log.consumer(READING).transform(COUNTING);
    const memberCount = async () => (await log.admin().describeGroup("meter")).members.length;
    await eventually("the transform has joined", async () => (await memberCount()) === 2);
  };
  return { log, topicNames, startStandby };
}

it("the topic of the states exists once a member has joined, even one without partitions", async () => {
  const { topicNames, startStandby } = await newLog();
  await startStandby();
  expect(await topicNames()).toContain("totals");
});

it("a member does not take the name of its group's deleted states", async () => {
  const { log, topicNames, startStandby } = await newLog();
  await log.producer().send({ topic: "usage", key: "ann", value: 1 });
  const first = log.consumer(READING);
  void first.transform(COUNTING);
  await log.admin().waitForGroup("meter", { topic: "usage", to: "end" });
  await first.close();
  await log.admin().deleteTopic("totals");
  await startStandby();
  expect(await topicNames()).not.toContain("totals");
});

it("a Date in a state fails the handler, because get would return a string", async () => {
  const { log } = await newLog();
  await log.producer().send({ topic: "usage", key: "ann", value: 1 });
  const handler = (_record, { states }) => states.set("last", { at: new Date(0) });
  const running = log.consumer(READING).transform({ ...COUNTING, handler, retry: { attempts: 1 } });
  await expect(running).rejects.toThrow('Date in "at" would not come back from JSON');
});
