import { sleep } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { Admin } from "../api/admin.ts";
import { manualCluster } from "../testing/manual-cluster.ts";

/** Deletes records while broker 1 leads. It answers after `answerMs`, and broker 2 at once. */
async function deleteAt({ answerMs, electionMs }: { answerMs: number; electionMs: number }) {
  const time = new ManualTime();
  const asked: string[] = [];
  let leaderId = 1;
  time.after(electionMs, () => (leaderId = 2));
  const answer = async (address: string, method: string): Promise<unknown> => {
    if (method === "getMetadata") {
      const brokers = [1, 2].map((brokerId) => ({ brokerId, host: "broker", port: brokerId }));
      const partitions = [{ partition: 0, leaderId, leaderEpoch: leaderId }];
      const topics = [{ name: "orders", topicId: "id", error: null, partitions }];
      return { clusterId: "one", version: leaderId, brokers, topics };
    }
    asked.push(address);
    if (address === "broker:1") await sleep(time, answerMs);
    return { answers: [{ offset: 5, error: null }] };
  };
  const cluster = manualCluster(time, { brokers: ["seed:9"], answer, requestTimeoutMs: 10_000 });
  const deletion = new Admin(cluster).deleteRecords("orders", { before: { offset: 5 } });
  const outcome = Promise.allSettled([deletion]);
  await time.advanceAsync(10_000);
  expect(await outcome).toMatchObject([{ value: [{ offset: 5n }] }]);
  return asked;
}

it("turns to the successor of a frozen leader", async () => {
  const asked = await deleteAt({ answerMs: 60_000, electionMs: 1_500 });
  expect(asked).toEqual(["broker:1", "broker:2"]);
});

it("leaves a leader that uploads the records its time", async () => {
  expect(await deleteAt({ answerMs: 7_000, electionMs: 60_000 })).toEqual(["broker:1"]);
});
