// The commands that the guides print, run by the real grpcurl against one of three brokers.
import { execFile } from "node:child_process";
import { delimiter, dirname } from "node:path";
import { promisify } from "node:util";
import { connect } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { condaProgram } from "../../kit/outside/conda-program.ts";
import { codeOf } from "../../kit/repository/told-commands.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { GUIDE } from "./example-programs.ts";

const QUEUE_GUIDE = "docs/guides/queues/other-languages.md";
const GRPCURL = condaProgram("grpcurl", "grpcurl");

const hasGrpcurl = canRun({
  need: "grpc-tools",
  isMet: isRequired("grpc-tools") && GRPCURL !== undefined,
  name: "the guides' commands for grpcurl",
  reason: "they need grpcurl; run `npm run test:all -- grpc`",
});

/** Runs a page's first command that has all of the words, with another address. */
async function run(page: string, address: string, ...words: string[]): Promise<unknown> {
  const command = codeOf(page, "console")
    .flatMap((code) => code.split("\n"))
    .find((line) => line.startsWith("grpcurl ") && words.every((word) => line.includes(word)));
  if (command === undefined) throw new Error(`${page} has no command with ${words.join(", ")}`);
  const env = { PATH: `${dirname(GRPCURL ?? "")}${delimiter}${process.env["PATH"]}` };
  const args = ["-c", command.replace("127.0.0.1:9105", address)];
  return JSON.parse((await promisify(execFile)("sh", args, { env })).stdout);
}

describe.skipIf(!hasGrpcurl)("grpcurl with one address", () => {
  it("produces by key, fetches from an offset and commits it", async () => {
    await using cluster = await ProcessCluster.start({ brokers: 3 });
    await using client = connect({ brokers: cluster.addresses });
    await client.admin().createTopic({ name: "purchases", partitions: 3 });
    await client.admin().listOffsets({ topic: "purchases", at: "latest" });
    // At least two of the brokers are not the leader, and two are not the coordinator.
    for (const [round, address] of cluster.addresses.entries()) {
      const produced = await run(GUIDE, address, "/Produce");
      expect(produced).toMatchObject({ partition: 1, baseOffset: String(round) });
      const record = { offset: "0", key: btoa("customer-7"), value: btoa("book") };
      const fetched = await run(GUIDE, address, "FetchService/Fetch");
      expect(fetched).toHaveProperty("records.0", expect.objectContaining(record));
      await run(GUIDE, address, "/CommitOffsets");
      expect(await run(GUIDE, address, "/FetchOffsets")).toMatchObject({
        offsets: [{ topic: "purchases", partition: 1, offset: "1" }],
      });
      await client.admin().deleteGroup("audit");
    }
  });

  it("takes a job from the broker that it names", async () => {
    await using cluster = await ProcessCluster.start({ brokers: 3 });
    await using client = connect({ brokers: cluster.addresses });
    await client.admin().createQueue({ name: "mail", partitions: 3 });
    const jobs = [0, 1, 2].map((partition) => ({ partition, value: "job" }));
    await client.producer().sendBatch({ topic: "mail", records: jobs });
    await client.queue({ name: "mail" }).counts();
    const { address } = cluster.broker(2);
    const { partitions } = await client.admin().describeTopic("mail");
    expect(await run(QUEUE_GUIDE, address, "/GetMetadata")).toHaveProperty("brokers.length", 3);
    expect(await run(QUEUE_GUIDE, address, "stratalog-broker: 1")).toMatchObject({
      jobs: [{ partition: partitions.findIndex(({ leader }) => leader === 1) }],
    });
  });
});
