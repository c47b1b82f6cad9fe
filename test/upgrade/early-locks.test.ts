import { deferred } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedProgram } from "../kit/repository/releases.ts";
import { eventually } from "../kit/waits/eventually.ts";

const OLD = releasedProgram("0.3.0", "locks that followers of 0.3.0 take over") ?? "";

it.skipIf(OLD === "")(
  "followers of 0.3.0 keep the locks that came with their records",
  async () => {
    await using cluster = await ProcessCluster.create({ brokers: 3 });
    for (const id of [2, 3]) cluster.broker(id).program = OLD;
    await cluster.startAll();
    await using log = connect({ brokers: cluster.addresses });
    const admin = log.admin();
    await admin.createQueue({ name: "mail", partitions: 3, replicationFactor: 3 });
    let partition = -1;
    await eventually("the new broker leads a partition", async () => {
      const { partitions } = await admin.describeTopic("mail");
      partition = partitions.findIndex(({ leader }) => leader === 1);
      return partition !== -1;
    });
    const [queue, gate] = [log.queue({ name: "mail" }), deferred<void>()];
    const attempts: number[] = [];
    await queue.work({
      concurrency: 10,
      handler: (job) => {
        attempts.push(job.attempt);
        return gate.promise;
      },
    });
    for (const value of [1, 2, 3]) {
      await queue.add({ value, partition });
      await eventually("the job runs", () => attempts.length === value);
    }
    await cluster.broker(1).kill();
    gate.resolve();
    await eventually("all jobs are done", async () => (await queue.peek()).length === 0);
    expect(attempts).toEqual([1, 1, 1]);
  },
);
