// The import's commands, with responses changed to those that other brokers send.
import { silentLogger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { describeConfigsApi, fetchApi } from "@stratalog/kafka-protocol";
import { baseOffsetOf, totalBytesOf } from "@stratalog/record-batch";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

let source: TestCluster;
let target: TestCluster;
let old: Stratalog;

beforeAll(async () => {
  const settings = { "groups.topic.num.partitions": 1 };
  const start = () => startTestCluster({ brokers: 1, settings });
  [source, target] = await Promise.all([start(), start()]);
  old = source.connect({ logger: silentLogger });
  await old.admin().createTopic({ name: "history", partitions: 1 });
  const config = { "cleanup.policy": "compact" };
  await old.admin().createTopic({ name: "changelog", partitions: 1, config });
});

afterAll(async () => {
  await old.close();
  await Promise.all([source.stop(), target.stop()]);
});

function strata(line: string) {
  const [STRATALOG_BROKERS, STRATALOG_FROM] = [target.addresses, source.kafkaAddresses].map(String);
  return runStrata(`import kafka ${line}`, { STRATALOG_BROKERS, STRATALOG_FROM });
}

function changeResponses(api, change: (response) => void): void {
  const read = api.readResponse.bind(api);
  const spy = vi.spyOn(api, "readResponse").mockImplementation((...args) => {
    const response = read(...args);
    change(response);
    return response;
  });
  onTestFinished(() => spy.mockRestore());
}

it.each(["remote.storage.enable", "redpanda.remote.write", "confluent.tier.enable"])(
  "the plan gives the size of a topic with %s as a lower bound",
  async (name) => {
    changeResponses(describeConfigsApi, ({ results: [{ resourceName, configs }] }) => {
      configs.push({ name, value: String(resourceName === "history"), configSource: 1 });
    });
    const { stdout } = await strata("plan *");
    expect(stdout).toMatch(
      /history .* at least [^]*at least .* to copy[^]*bucket for:\n +history\n/,
    );
    expect((await strata("plan changelog")).stdout).not.toMatch(/at least|bucket/);
  },
);

it("a partition whose last batch was compacted away keeps its end offset", async () => {
  const topic = "changelog";
  await using writer = old.producer();
  for (const key of ["a", "b", "c"]) await writer.send({ topic, key, value: "old" });
  changeResponses(fetchApi, ({ responses }) => {
    const [fetched] = responses[0].partitions;
    const { records } = fetched;
    const isKept = records.length > 0 && baseOffsetOf(records, 0) < 2;
    fetched.records = isKept ? records.subarray(0, totalBytesOf(records, 0)) : null;
  });
  expect(await strata("finish changelog --still 0s --empty-end changelog/0:2-2")).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/changelog +1 +2\b/),
    stderr: expect.stringContaining("skipping offset 2 of changelog/0"),
  });
  await using log = target.connect({ logger: silentLogger });
  await using producer = log.producer();
  expect((await producer.send({ topic, key: "d", value: "new" })).offset).toBe(3n);
});

it.each([
  ["changelog/0", "takes topic/partition:first-last"],
  ["changelog/0:5-4", "takes topic/partition:first-last"],
  ["changelog/1:5-5", "not a partition of this import"],
  ["other/0:5-5", "not a partition of this import"],
  ["history/0:5-5", "not compacted"],
])("--empty-end %s is refused", async (range, reason) => {
  const { code, stderr } = await strata(`run * --empty-end ${range}`);
  expect([code, stderr]).toEqual([1, expect.stringContaining(reason)]);
});
