import { expect, onTestFinished, test } from "vitest";
import { codeOf, startEnforced } from "../../kit/clusters/enforced-cluster.ts";

test("the permissions on a queue decide who stores and reads its results", async () => {
  const enforced = await startEnforced();
  onTestFinished(() => enforced.stop());
  const name = "reports";
  const owner = await enforced.user(
    "owner",
    "manage topic jobs",
    "read topic jobs",
    "manage group reports",
  );
  await owner.admin().createQueue({ name, topic: "jobs", keepResultsMs: 3_600_000 });
  const added = await enforced.root.queue({ name }).add({ value: 1 });
  const worker = await enforced.user("worker", "read topic jobs", "read group reports");
  await worker.queue({ name }).work({ handler: () => "secret" });
  expect(await worker.queue({ name }).result(added)).toBe("secret");
  const monitor = await enforced.user("monitor", "read topic jobs", "describe group reports");
  expect(await monitor.queue({ name }).wait(added)).toMatchObject({ outcome: "done" });
  expect(await codeOf(monitor.queue({ name }).result(added))).toBe("ACCESS_DENIED");
  expect(await codeOf(monitor.queue({ name }).history())).toBe("ACCESS_DENIED");
});
