import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";

// A process ends by itself once it has closed what it opened: a timer that stays behind would keep
// it running.

const PROGRAM = `
  import { startTestCluster } from "@stratalog/testing";
  const cluster = await startTestCluster();
  const log = cluster.connect();
  await log.admin().createTopic({ name: "orders", partitions: 2 });
  const producer = log.producer({ lingerMs: 60_000 });
  await producer.enqueue({ topic: "orders", value: "x" });
  // The turn in which its batch begins to linger.
  await new Promise((resolve) => setTimeout(resolve, 50));
  await producer.flush();
  const consumer = log.consumer({ group: "billing", topics: ["orders"], fromBeginning: true });
  for await (const record of consumer) break;
  for await (const record of log.replay({ topic: "orders" }));
  await log.close();
  await cluster.stop();
  console.log(process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length);
`;

it("has no timer left, and ends, when client and cluster are closed", async () => {
  const run = promisify(execFile);
  const args = ["--input-type=module", "--eval", PROGRAM];
  const { stdout } = await run(process.execPath, args, { cwd: import.meta.dirname });
  expect(stdout).toBe("0\n");
});

it("ends after a broker of its cluster was killed", async () => {
  const program = `
    import { startTestCluster } from "@stratalog/testing";
    const cluster = await startTestCluster();
    await cluster.killBroker(1);
    await cluster.stop();
    // This timer fires only if something else keeps the process running.
    setTimeout(() => {
      console.log(process.getActiveResourcesInfo());
      process.exit();
    }, 30_000).unref();
  `;
  const args = ["--input-type=module", "--eval", program];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    cwd: import.meta.dirname,
  });
  expect(stdout).toBe("");
});
