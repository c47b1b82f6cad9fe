import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { connect, partitionOfKey } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const topic = "accounts";
const PARTITIONS = 2;
const KEYS = 3_000;

it("a listing equals a view, with appends, deletions, merges and failovers between its pages", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  await using log = connect({ brokers: cluster.addresses });
  // An index writes a run for each segment.
  const config = { "segment.bytes": "1048576" };
  await log.admin().createTopic({ name: topic, partitions: PARTITIONS, keyIndex: true, config });
  await using producer = log.producer({ compression: "none" });
  await using accounts = log.stream({ topic });
  await using view = await log.materialize({
    topic,
    fold: (_state, { value, offset, timestamp }) =>
      value === null ? undefined : { revision: offset, timestamp },
    follow: true,
  });
  let round = 0;
  /** Changes half of the keys, deletes some of those, and adds new ones. */
  const write = async () => {
    round++;
    const records = Array.from({ length: KEYS / 2 }, (_, at) => ({
      key: `account-${((at * 7 + round * 1_013) % KEYS) + round * 10}`,
      value: (at + round) % 5 === 0 ? null : "x".repeat(1_800),
    }));
    await view.waitFor(await producer.sendBatch({ topic, records }));
  };
  const inView = (partition: number) =>
    [...view]
      .filter(([key]) => partitionOfKey(Buffer.from(key), PARTITIONS) === partition)
      .map(([key, state]) => ({ key, ...state }))
      .toSorted((a, b) => Number(b.revision - a.revision));
  const runs = async (brokerId: number) => {
    const folder = join(cluster.broker(brokerId).plan.directory, "data", "indexes");
    if (!existsSync(folder)) return [];
    return (await readdir(folder, { recursive: true })).filter((name) => name.endsWith(".run"));
  };
  const leaderOf = async (partition: number) =>
    (await log.admin().describeTopic(topic)).partitions[partition].leader;

  for (let count = 0; count < 2; count++) await write();
  let from: string | undefined;
  for (let partition = 0; partition < PARTITIONS; partition++) {
    // A listing shows each partition as it was when the listing reached it.
    const wanted = inView(partition);
    const listed = [];
    const list = async (max: number) => {
      const page = await accounts.list({ max, from });
      listed.push(...page.entities);
      from = page.next;
    };
    await list(200);
    const leader = cluster.broker(await leaderOf(partition));
    const seen = new Set<string>();
    await eventually("the leader has merged runs", async () => {
      await write();
      const now = await runs(leader.plan.id);
      for (const name of now) seen.add(name);
      return seen.size > now.length;
    });
    await list(200);
    await leader.kill();
    await list(200);
    await write();
    await list(wanted.length - listed.length);
    expect(listed).toEqual(wanted);
    await leader.start();
  }
  expect(from).toBeUndefined();
});
