import { afterAll, beforeAll, expect, test } from "vitest";
import {
  codeOf,
  type EnforcedCluster,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";

let enforced: EnforcedCluster;

beforeAll(async () => {
  enforced = await startEnforced();
  await enforced.root.admin().createQueue({ name: "reports", topic: "jobs" });
  const queue = enforced.root.queue({ name: "reports" });
  await queue.schedule({ name: "annual", cron: "@yearly", value: "secret" });
});

afterAll(() => enforced.stop());

test.each([
  ["producer", "OK", "no value", ["write topic jobs"]],
  ["worker", "ACCESS_DENIED", "secret", ["read topic jobs", "read group reports"]],
  ["monitor", "ACCESS_DENIED", "no value", ["describe topic jobs", "describe group reports"]],
  ["stranger", "ACCESS_DENIED", "ACCESS_DENIED", ["write topic reports"]],
])(
  "a %s gets %s for changes of schedules, and %s in their list",
  async (user, code, seen, rights) => {
    const queue = (await enforced.user(user, ...rights)).queue({ name: "reports" });
    for (const dryRun of [true, false]) {
      expect(await codeOf(queue.schedule({ name: user, cron: "@yearly" }, { dryRun }))).toBe(code);
      expect(await codeOf(queue.unschedule(user, { dryRun }))).toBe(code);
    }
    const value = queue.schedules().then(([annual]) => annual!.job?.text() ?? "no value");
    expect(await value.catch(() => codeOf(value))).toBe(seen);
  },
);
