// What `strata` writes and reads, against a broker.
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const TOPIC = "clicks";

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createTopic({ name: TOPIC, partitions: 3 });
  const producer = log.producer();
  for (const value of ["a", "b", "c"]) await producer.send({ topic: TOPIC, partition: 0, value });
  await producer.send({ topic: TOPIC, partition: 1, value: "d" });
});

afterAll(() => cluster.stop());

/** Runs `strata` against the cluster. */
function run(...args: readonly string[]) {
  return runStrata(args.join(" "), { STRATALOG_BROKERS: cluster.addresses.join(",") });
}

describe("strata replay", () => {
  it.each([
    ["an offset that some partitions do not reach", "1", ["b", "c"]],
    ["an offset that none reaches", "99", []],
    ["the last record of each", "-1", ["c", "d"]],
  ])("begins at %s in those that have it", async (_what, from, values) => {
    const { code, stdout } = await run("replay", TOPIC, "--from", from);
    const lines = stdout.split("\n").filter((line) => line !== "");
    expect([code, lines.toSorted()]).toEqual([0, values]);
  });

  it("refuses an offset that the one partition asked for does not have", async () => {
    const refused = await run("replay", TOPIC, "--partition", "1", "--from", "2");
    expect(refused.code).toBe(1);
    expect(refused.stderr).toContain("clicks/1 has offsets 0 to 1, not 2");
  });
});

it("strata topic describe shows a partition without a leader beside the others", async () => {
  await using three = await startTestCluster({ brokers: 3 });
  await using log = three.connect();
  const admin = log.admin();
  const made = await admin.createTopic({ name: TOPIC, partitions: 3, replicationFactor: 1 });
  await three.killBroker(made.partitions[0]?.replicas[0] ?? 0);
  const leaders = async (): Promise<unknown> => (await admin.describeTopic(TOPIC)).partitions;
  await expect.poll(leaders).toMatchObject([{ leader: undefined }, {}, {}]);
  const env = { STRATALOG_BROKERS: three.addresses.join(",") };
  const { code, stdout } = await runStrata(`topic describe ${TOPIC}`, env);
  expect(code).toBe(0);
  expect(stdout).toMatch(/^ +0 +none .* - +-$/m);
  expect(stdout).toMatch(/^ +1 +\d .* 0 +0$/m);
});
