import { expect, onTestFinished, test } from "vitest";
import { codeOf, startEnforced } from "../../kit/clusters/enforced-cluster.ts";

test("wait needs describe, and shows an error's message only with read", async () => {
  const enforced = await startEnforced();
  onTestFinished(() => enforced.stop());
  await enforced.root.admin().createQueue({ name: "mail" });
  const queue = enforced.root.queue({ name: "mail" });
  const added = await queue.add({ value: 1 });
  await queue.work({ handler: (job) => job.fail({ code: "BOUNCED", message: "secret" }) });
  const waitAs = async (user: string, ...rights: string[]) =>
    await (await enforced.user(user, ...rights)).queue({ name: "mail" }).wait(added);

  expect(await codeOf(waitAs("producer", "write topic mail"))).toBe("ACCESS_DENIED");
  const described = await waitAs("monitor", "describe topic mail", "describe group mail");
  expect(described.error).toEqual({ code: "BOUNCED", message: "" });
  const read = await waitAs("worker", "read topic mail", "read group mail");
  expect(read.error).toEqual({ code: "BOUNCED", message: "secret" });
});
