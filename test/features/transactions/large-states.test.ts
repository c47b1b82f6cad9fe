// States in a process whose heap is small. V8 would abort it without a word about them.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { DEADLINES } from "@stratalog/base/testing";
import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";

/** Sets 4,000 states of 10 kB, in small transactions, and prints how that has ended. */
const PROGRAM = `
  import { connect } from "@stratalog/client";
  const log = connect({ brokers: [process.argv[1]], requestTimeoutMs: ${DEADLINES.requestMs} });
  const running = log.consumer({ group: "shop", topics: ["visits"] }).transform({
    states: { topic: "baskets" },
    handler: (_record, { states }) => states.set("basket", "x".repeat(10_000)),
  });
  const visitAll = async () => {
    for (let round = 0; round < 40; round++) {
      const records = Array.from({ length: 100 }, (_, at) => ({ key: round + "-" + at, value: 1 }));
      await log.producer().sendBatch({ topic: "visits", records });
      await log.admin().waitForGroup("shop", { topic: "visits", to: "end" });
    }
  };
  console.log(await Promise.race([running, visitAll()]).then(() => "done", (error) => error.message));
  await log.close();`;

it("states that outgrow the heap, or do not fit at a load, end the transform by name", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "visits", partitions: 2 });
  const runWith = async (heapMib: number): Promise<string> => {
    const flags = [`--max-old-space-size=${heapMib}`, "--input-type=module", "--eval", PROGRAM];
    const options = { cwd: import.meta.dirname };
    const args = [...flags, cluster.addresses[0]];
    return (await promisify(execFile)(process.execPath, args, options)).stdout;
  };
  const refusal = /^the states in topic baskets \(partitions? [01, ]+; \d+ MiB so far\) do not fit/;
  expect(await runWith(48)).toMatch(refusal);
  // This run replaces the states that it has loaded, so their garbage would fill the heap.
  expect(await runWith(80)).toBe("done\n");
  expect(await runWith(40)).toMatch(refusal);
});
