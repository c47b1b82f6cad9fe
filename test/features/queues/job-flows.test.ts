import { spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { silentLogger } from "@stratalog/base";
import type { Queue, Stratalog } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { expect, onTestFinished, test } from "vitest";
import { startPublisher } from "../../../examples/job-flows.ts";
import { isRequired } from "../../kit/skips.ts";

const tools = createRequire(new URL("../../../scripts/package.json", import.meta.url));
const { build } = await import(pathToFileURL(tools.resolve("rolldown")).href);
const input = fileURLToPath(new URL("job-flows-worker.ts", import.meta.url));
// The worker is compiled once, because a loader would slow down each of its starts.
const { output } = await build({ input, external: ["@stratalog/client"], write: false });
const WORKER = ["--input-type=module", "--eval", output[0].code, input];
const CHILDREN = ["downloads", "encodings", "announcements"] as const;
/** The second step has another step on each side, and two jobs. */
const CRASHING = isRequired("slow") ? CHILDREN : ["encodings"];
const POINTS = CRASHING.flatMap((name) =>
  ["before adding", "after adding", "inside", "after awaiting"].map((when) => `${when} ${name}`),
);

/** The outcomes of all jobs that each step has ever had. */
function outcomesOfSteps(log: Stratalog) {
  return Promise.all(CHILDREN.map((name) => outcomesIn(log.queue({ name }))));
}

async function outcomesIn(queue: Queue): Promise<string> {
  const outcomes: string[] = [];
  for (let job; (job = await queue.get(`0/${outcomes.length}`));) {
    outcomes.push(job.outcome ?? job.state);
  }
  return outcomes.join(" ");
}

test.for([...POINTS, "while adding encodings"])("a flow survives a crash %s", async (point) => {
  await using cluster = await startTestCluster({ clock: "virtual" });
  await using log = cluster.connect({ logger: silentLogger });
  const worker = spawn(process.execPath, [...WORKER, point, ...cluster.addresses], {
    cwd: import.meta.dirname,
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  onTestFinished(() => void worker.kill());
  const exited = once(worker, "exit");
  await Promise.race([once(worker, "message"), exited]);
  const flow = await log.queue({ name: "videos" }).add({ value: "intro.mp4" });
  expect(await exited).toEqual([null, "SIGKILL"]);

  const queues = await startPublisher(log);
  const earlierSteps: string[] = [];
  for (const [at, name] of CHILDREN.entries()) {
    const handler = async () =>
      void earlierSteps.push(...(await outcomesOfSteps(log)).slice(0, at));
    await queues[name].work({ handler });
  }
  const expireLocks = async () => {
    await cluster.advance(30_000);
    return (await queues.videos.get(flow))?.outcome;
  };
  await expect.poll(expireLocks).toBe("done");
  expect(await outcomesOfSteps(log)).toEqual(["done", "done done", "done"]);
  expect(earlierSteps.filter((step) => !/^done( done)?$/.test(step))).toEqual([]);
});

test("a dead child fails its parent, and reviving both resumes the flow", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ logger: silentLogger });
  const { videos, downloads, encodings, announcements } = await startPublisher(log);
  let isBroken = true;
  await encodings.work({
    handler: (job) => (isBroken && job.offset === 1n ? job.fail("no codec") : undefined),
  });
  for (const queue of [downloads, announcements]) await queue.work({ handler: () => {} });

  const flow = await videos.add({ value: "intro.mp4" });
  const error = { code: "CHILD_FAILED", message: "encodings 0/1 is dead: no codec" };
  expect(await videos.wait(flow)).toMatchObject({ outcome: "dead", error });
  expect(await outcomesIn(announcements)).toBe("");

  isBroken = false;
  for (const queue of [encodings, videos]) await queue.revive({ max: 1 });
  expect(await videos.wait(flow)).toMatchObject({ outcome: "done" });
  expect(await outcomesOfSteps(log)).toEqual(["done", "done done", "done"]);
});

test("a cancelled child fails its parent at once, while its sibling still waits", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ logger: silentLogger });
  const { videos, downloads, encodings } = await startPublisher(log);
  await downloads.work({ handler: () => {} });

  const flow = await videos.add({ value: "intro.mp4" });
  await expect.poll(() => encodings.cancel("0/1")).toBe("cancelled");
  const error = { code: "CHILD_FAILED", message: "encodings 0/1 is cancelled" };
  expect(await videos.wait(flow)).toMatchObject({ outcome: "dead", error });
  expect(await videos.get(flow)).toMatchObject({ attempts: 1 });
  expect(await outcomesOfSteps(log)).toEqual(["done", "waiting cancelled", ""]);
});
