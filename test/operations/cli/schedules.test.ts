import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

let cluster: TestCluster;

const queue = (line: string) =>
  runStrata(`queue ${line}`, { STRATALOG_BROKERS: cluster.addresses.join(",") });

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual", startAt: "2025-06-10T12:00Z" });
  await queue("create reports");
});

afterAll(() => cluster.stop());

test("a schedule is set, shown, run and deleted from the command line", async () => {
  const set = "schedule reports nightly --cron @daily --time-zone Europe/Berlin --value sales";
  expect((await queue(`${set} --dry-run`)).stdout).toContain("would schedule");
  expect((await queue("schedules reports --json")).stdout).toBe("[]\n");
  expect(
    (await queue(`${set} --key shop --header a=b --priority 9 --attempts 2 --backoff 5s`)).stdout,
  ).toBe("scheduled nightly on reports: @daily, next run 2025-06-11 00:00:00 (Europe/Berlin)\n");
  await cluster.advance(3 * 86_400_000);

  const row =
    /nightly +@daily +Europe\/Berlin +2025-06-12 00:00:00 +2025-06-11 00:00:00 +0\/0 +1 +0$/m;
  expect((await queue("schedules reports")).stdout).toMatch(row);
  expect((await queue("describe reports")).stdout).toMatch(row);
  const { schedules } = JSON.parse((await queue("describe reports --json")).stdout);
  expect(schedules).toMatchObject([
    { lastRun: { offset: "0" }, job: { key: "shop", value: "sales" } },
  ]);
  expect(schedules[0].job.headers.map(({ value }) => value).join(" ")).toBe("b 9 2 5000");

  const print = "process.env.STRATA_JOB_SCHEDULE+process.env.STRATA_JOB_SCHEDULED_AT";
  const worked = await queue(`work reports --max 1 -- node -p ${print}`);
  expect(worked.stdout).toContain("nightly2025-06-10T22:00:00.000Z");

  const codes = [];
  for (const flags of [" --dry-run", "", "", " --if-exists"]) {
    codes.push((await queue(`unschedule reports nightly${flags}`)).code);
  }
  expect(codes).toEqual([0, 0, 3, 0]);
});

test.each([
  ["--value 1", 2, "say when it runs"],
  ["--every 5m --cron @daily", 2, "cannot be used with"],
  ["--cron @daily --time-zone Berlin", 1, "Berlin"],
])("queue schedule refuses %s", async (flags, code, reason) => {
  const result = await queue(`schedule reports bad ${flags}`);
  expect(result).toMatchObject({ code, stderr: expect.stringContaining(reason) });
});
