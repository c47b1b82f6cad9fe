import { inspect } from "node:util";
import { silentLogger } from "@stratalog/base";
import { readDeadLetter } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const STACK = /callTheBank[^]*Error: ENOTFOUND bank\n +at /;
const LIMIT_BYTES = 4_096;

let cluster: TestCluster;
let topicCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster();
});

afterAll(() => cluster.stop());

function callTheBank() {
  throw new TypeError("fetch failed", { cause: new Error("ENOTFOUND bank") });
}

describe.each(["run", "transform"] as const)("the error of a handler in %s", (call) => {
  /** Starts a handler that fails for records of the given sizes. */
  async function start(sizes: readonly number[], options: object) {
    const warn = vi.fn();
    const log = cluster.connect({ logger: { ...silentLogger, warn } });
    onTestFinished(() => log.close());
    const topic = `orders-${++topicCount}`;
    const config = { "max.message.bytes": String(LIMIT_BYTES) };
    await log.admin().createTopic({ name: topic, partitions: 1 });
    await log.admin().createTopic({ name: `${topic}.dlq`, partitions: 1, config });
    const records = sizes.map((size) => ({ value: "x".repeat(size) }));
    await log.producer().sendBatch({ topic, records });
    const consumer = log.consumer({ group: topic, topics: [topic], from: "earliest" });
    const running = consumer[call]({ handler: callTheBank, retry: { attempts: 1 }, ...options });
    const stacks = async () => {
      const found = [];
      for await (const { headers } of log.replay({ topic: `${topic}.dlq` })) {
        found.push(readDeadLetter(headers)?.stack);
      }
      return found;
    };
    return { warnings: warn.mock.calls, ended: running.catch((error) => error), stacks };
  }

  const stack = expect.stringMatching(STACK);

  it("reaches the logger and the dead letter with its stack and cause", async () => {
    const retry = { attempts: 2, backoffMs: 1 };
    const { warnings, stacks } = await start([1], { deadLetter: true, retry });
    const fields = { partition: 0, offset: 0, err: expect.any(TypeError), stack };
    await expect
      .poll(() => warnings)
      .toMatchObject([
        [fields, expect.stringMatching(/has failed in attempt 1: .*caused by Error: ENOTFOUND/)],
        [fields, expect.stringMatching(/went to .*caused by Error: ENOTFOUND/)],
      ]);
    await expect.poll(stacks).toEqual([stack]);
  });

  it("ends the run unchanged, and is only counted when it repeats often", async () => {
    const { warnings, ended } = await start([1], { retry: { attempts: 16, backoffMs: 0 } });
    expect(await ended).toMatchObject({ name: "TypeError", cause: { message: "ENOTFOUND bank" } });
    expect(warnings.slice(9)).toMatchObject([
      [{ attempt: 10 }, expect.any(String)],
      [{ count: 5 }, expect.any(String)],
    ]);
  });

  it("loses its stack only in a dead letter that has no room for it", async () => {
    const { stacks } = await start([LIMIT_BYTES - 400, 1], { deadLetter: true });
    await expect.poll(stacks).toEqual([undefined, stack]);
  });

  it("is part of the rejection when the dead letter is too large anyway", async () => {
    const { ended } = await start([LIMIT_BYTES], { deadLetter: true });
    expect(inspect(await ended)).toContain("MESSAGE_TOO_LARGE");
    expect(inspect(await ended, { depth: 6 })).toMatch(STACK);
  });

  it("is part of the rejection when there can be no dead-letter topic", async () => {
    const { ended } = await start([1], { deadLetter: { topic: () => "no such name" } });
    expect(inspect(await ended, { depth: 6 })).toMatch(STACK);
  });

  it("rejects the run even if it is undefined", async () => {
    const { ended } = await start([1], { handler: () => Promise.reject() });
    expect(await ended).toMatchObject({ message: "a handler failed without an error" });
  });
});
