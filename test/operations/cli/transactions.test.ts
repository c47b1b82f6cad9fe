// `strata` in this process, on topics that end in open and in aborted transactions.
import { silentLogger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ settings: { "groups.topic.num.partitions": 1 } });
  log = cluster.connect({ logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

function strata(line: string) {
  return runStrata(line, { STRATALOG_BROKERS: cluster.addresses.join(",") });
}

async function printed(line: string): Promise<string> {
  const { code, stdout, stderr } = await strata(line);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function topicWith(topic: string, ...values: string[]): Promise<void> {
  await log.admin().createTopic({ name: topic, partitions: 1 });
  await using producer = log.producer();
  for (const value of values) await producer.send({ topic, value });
}

/** Opens a transaction under the topic's name. `commit` resolves with "OK" or its error's code. */
async function openIn(topic: string, ...values: string[]) {
  const producer = log.producer({ transactionalId: topic, transactionTimeoutMs: 600_000 });
  const [sent, mayEnd] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const ended = producer.transaction(async (tx) => {
    for (const value of values) await tx.send({ topic, value });
    sent.resolve();
    await mayEnd.promise;
  });
  await Promise.race([sent.promise, ended]);
  return {
    commit(): Promise<string> {
      mayEnd.resolve();
      return ended.then(
        () => "OK",
        ({ code }: { code: string }) => code,
      );
    },
  };
}

it("shows the transaction that holds a topic's readers, and aborts it", async () => {
  await topicWith("held", "a", "b");
  const open = await openIn("held", "lost", "lost");
  const hold = /readers of held\/0 wait at offset 2 for transaction held, open for \d+ s/;
  expect(await printed("transaction list")).toMatch(/^held +open +\d+ s +10 min +1 +\d{16} +1$/m);
  expect(await printed("transaction describe held")).toMatch(/^held: open, begun .*^held +0$/ms);
  const described = await printed("topic describe held");
  expect(described).toMatch(/START +STABLE +END\n.* 0 +2 +4\n/);
  expect(described).toMatch(hold);
  await printed("group reset-offsets billing --topic held --to end --execute");
  const group = await printed("group describe billing");
  expect(group).toMatch(/^held +0 +- +2 +4 +0$/m);
  expect(group).toMatch(hold);
  expect(await printed("replay held --to stable")).toBe("a\nb\n");
  expect(await printed("replay held --from -1 --uncommitted")).toBe("lost\n");
  expect(await printed("consume held --from -1 --max 1")).toBe("b\n");
  expect(await printed("consume held --from -1 --max 1 --uncommitted")).toBe("lost\n");

  expect(await printed("transaction abort held")).toBe("aborted the transaction of held\n");
  expect(await open.commit()).toBe("TRANSACTION_ABORTED");
  expect(await printed("replay held")).toBe("a\nb\n");
  expect(await printed("replay held --from -1")).toBe("b\n");
  await using member = log.consumer({
    group: "billing",
    topics: ["held"],
    from: "latest",
    commitIntervalMs: 10,
  });
  void member.run({ handler: () => {} });
  const passed = [{ committed: 4n, end: 4n, lag: 0n }];
  await expect.poll(() => log.admin().groupLag("billing")).toMatchObject(passed);
  expect(await printed("transaction abort held")).toMatch(/^nothing aborted/);
  expect(await printed("transaction list --json")).toBe("[]\n");
  const [idle] = JSON.parse(await printed("transaction list --all --json"));
  expect(idle).toMatchObject({ transactionalId: "held", state: "idle" });
  const missing = { code: 3, stderr: expect.stringContaining("transaction list --all") };
  expect(await strata("transaction describe none")).toMatchObject(missing);
});

it("a redrive ends before an open transaction, and before aborted letters", async () => {
  const topic = "mail.dlq";
  await topicWith(topic, "no letter");
  const aborted = await openIn(topic, "lost");
  await log.admin().abortTransaction(topic);
  await aborted.commit();
  const open = await openIn(topic, "later");
  const listed = await strata(`dlq list ${topic} --json`);
  expect(JSON.parse(listed.stdout)).toEqual([{ topic, records: "1", waiting: "1" }]);
  expect(listed.stderr).toContain(
    "later dead letters are not included: readers of mail.dlq/0 wait",
  );
  expect(await printed(`dlq show ${topic} --json`)).toMatch(/^.*no letter.*\n$/);
  expect(JSON.parse(await printed(`dlq redrive ${topic} --json`))).toMatchObject({ skipped: 1 });
  expect(await open.commit()).toBe("OK");
  const after = [{ topic, records: "2", waiting: "1" }];
  expect(JSON.parse(await printed(`dlq list ${topic} --json`))).toEqual(after);
});
