import { CodedError, encodeUtf8 } from "@stratalog/base";
import { SCHEDULE_LIMITS, topicByName } from "@stratalog/metadata";
import { partitionOfKey } from "@stratalog/record-batch";
import { describe, expect, it, vi } from "vitest";
import { scriptedQueue } from "../testing/scripted-queues.ts";
import { grantsOf, SecuredCluster } from "../testing/secured-cluster.ts";
import type { ScheduleRequest } from "./schedule-request.ts";

const MAIL = { name: "mail" };
const JOB = { key: null, value: encodeUtf8("secret"), headers: [{ key: "h", value: null }] };
const NIGHTLY = { name: "nightly", cron: "30 2 * * *", job: JOB };

async function openQueue(partitionCount = 1) {
  const queue = await scriptedQueue(partitionCount);
  const { cluster, services, call } = queue;
  const set = (change: Partial<ScheduleRequest> = {}) =>
    services.schedules.set(MAIL, { ...NIGHTLY, ...change }, call);
  const stored = () => [...(topicByName(cluster.image, "jobs")?.schedules?.byKey.values() ?? [])];
  return { ...queue, schedules: services.schedules, set, stored };
}

const withHeaders = (...keys: string[]) => ({
  job: { ...JOB, headers: keys.map((key) => ({ key, value: encodeUtf8("x") })) },
});
const sized = (bytes: number) => ({
  job: { key: null, value: new Uint8Array(bytes), headers: [] },
});
const KEYS = ["a", "b", "c", "d", "e"].map(encodeUtf8);
const keyed = (partition: number) => ({
  job: { ...JOB, key: KEYS.find((key) => partitionOfKey(key, 2) === partition)! },
});

describe("a schedule", () => {
  it.each<[string, Partial<ScheduleRequest>]>([
    ["1 to 200 bytes", { name: "é".repeat(101) }],
    ["no control characters", { name: "a\nb" }],
    ["not both", { everyMs: 1_000 }],
    ["needs either", { cron: undefined }],
    ["only to cron", { cron: undefined, everyMs: 1_000, timeZone: "UTC" }],
    ["not 999", { cron: undefined, everyMs: 999 }],
    ["everyMs must be", { cron: undefined, everyMs: SCHEDULE_LIMITS.everyMsMax + 1 }],
    ["never matches", { cron: "0 0 30 2 *", timeZone: "Europe/Berlin" }],
    ["at most 256 characters", { cron: `${"1,".repeat(124)}1 * * * *` }],
    ["unknown time zone", { timeZone: "Berlin" }],
    ["Asia/Dhaka", { timeZone: "BST" }],
    ["America/Los_Angeles", { timeZone: "PST" }],
    ["America/Chicago", { timeZone: "CST" }],
    ["no daylight saving time", { timeZone: "EST" }],
    ["is UTC-5", { timeZone: "Etc/GMT+5" }],
    ["which is MON-FRI", { cron: "0 0 12 ? * 2-6" }],
    ["America/Halifax", { timeZone: "ast" }],
    ['write "0 12 * * *"', { cron: "0 12 * * ? *" }],
    ['write "0 8 1 * *"', { cron: " 0  8 1 * ? *" }],
    ['write "0 18 * * MON-FRI"', { cron: "0 18 ? * 2-6 *" }],
    ['write "0 18 * * SUN,SAT"', { cron: "0 18 ? * 1,7 *" }],
    ["invalid cron pattern", { cron: "0 12 * * ? 2030" }],
    ["header deliver.at", withHeaders("deliver.at")],
    ["header schedule.at", withHeaders("schedule.at")],
    ["header message.id", withHeaders("message.id")],
    ["deliver.priority must be", withHeaders("deliver.priority")],
    ["32 headers", withHeaders(...Array.from({ length: 33 }, () => "h"))],
    ["limit for schedules", sized(SCHEDULE_LIMITS.jobBytes + 1)],
  ])("is refused with the reason: %s", async (reason, change) => {
    const { set, stored } = await openQueue();
    await expect(set(change)).rejects.toThrow(reason);
    expect(stored()).toEqual([]);
  });

  it("keeps a misleading timing that an earlier release has stored", async () => {
    const { set, stored, cluster } = await openQueue();
    await set();
    const misleading = { cron: "0 0 12 ? * 2-6", timeZone: "EST" };
    const schedule = { ...stored()[0], timing: { type: "cron", ...misleading } };
    const { topicId } = topicByName(cluster.image, "jobs")!;
    cluster.apply({ type: "schedule-set", topicId, schedule });
    await set({ ...misleading, ...sized(1) });
    expect(stored()).toMatchObject([{ timing: misleading }]);
  });

  it.each([
    ...["utc", "CET", "Japan", "Asia/Dhaka", "Etc/GMT+0"].map((timeZone) => ({ timeZone })),
    ...["0 0 12 * * ?", "0 0 12 ? * FRI#3", "0 0 12 ? * 1-7", "0 12 * * ?", "0 9 * * 1-5"].map(
      (cron) => ({ cron }),
    ),
  ])("is stored with %j", async (change) => {
    const { set, stored } = await openQueue();
    await set(change);
    expect(stored()).toMatchObject([{ timing: change }]);
  });

  it("must fit its topic's max.message.bytes", async () => {
    const { set, cluster } = await openQueue();
    await set(sized(SCHEDULE_LIMITS.jobBytes));
    const { topicId } = topicByName(cluster.image, "jobs")!;
    cluster.apply({
      type: "topic-config-changed",
      topicId,
      config: { "max.message.bytes": "2000" },
    });
    await expect(set(sized(1_950))).rejects.toMatchObject({ code: "MESSAGE_TOO_LARGE" });
  });

  it("keeps its topic's max.message.bytes from falling below its job", async () => {
    const { set, services, call } = await openQueue();
    const limit = (bytes: string) =>
      services.topicConfig.change(
        { name: "jobs", set: { "max.message.bytes": bytes }, reset: [] },
        call,
      );
    await set(sized(1_950));
    await expect(limit("2000")).rejects.toThrow(/has a schedule whose job has 2\d{3} bytes/);
    await limit("3000");
    await set(sized(1_950));
  });

  it("is left alone by dry runs", async () => {
    const { set, schedules, call, cluster } = await openQueue();
    await set();
    const [{ image }, dry] = [cluster, { ...call, isDryRun: true }];
    const { status } = await schedules.set(MAIL, { ...NIGHTLY, cron: "7 * * * *" }, dry);
    expect(new Date(status!.nextMs!).getUTCMinutes()).toBe(7);
    expect(await schedules.remove(MAIL, "nightly", dry)).toBe(true);
    expect(cluster.image).toBe(image);
  });

  it("takes its used times along when a new key moves it to another partition", async () => {
    const { set, at, stored } = await openQueue(2);
    expect(await set(keyed(0))).toMatchObject({ partition: 0 });
    const usedTimes = [{ fromMs: 5, endMs: 9 }];
    Object.assign(at(0), { schedules: async () => [{ name: "nightly", usedTimes }] });
    await set(keyed(1));
    expect(stored()).toMatchObject([{ partition: 1, usedTimes }]);
  });

  it("stays as it is if a new key would move it from a partition that is down", async () => {
    const { set, at, stored } = await openQueue(2);
    await set(keyed(0));
    const before = stored();
    vi.spyOn(at(0), "schedules").mockRejectedValue(new Error("silent"));
    await expect(set(keyed(1))).rejects.toMatchObject({ code: "LEADER_NOT_AVAILABLE" });
    expect(stored()).toEqual(before);
  });

  it("keeps the times of its interval when a new key moves it", async () => {
    const { set, cluster, stored } = await openQueue(2);
    const hourly = { cron: undefined, everyMs: 3_600_000 };
    await set({ ...hourly, ...keyed(0) });
    const timing = { type: "every", everyMs: hourly.everyMs, anchorMs: 17 } as const;
    const { topicId } = topicByName(cluster.image, "jobs")!;
    cluster.apply({ type: "schedule-set", topicId, schedule: { ...stored()[0]!, timing } });
    await set({ ...hourly, ...keyed(1) });
    expect(stored()).toMatchObject([{ partition: 1, timing }]);
  });

  it("counts as removed only once its partition has confirmed it, also in a repeated call", async () => {
    const { set, at, schedules, call } = await openQueue();
    await set();
    const asked = vi.spyOn(at(0), "schedules").mockRejectedValue(new Error("silent"));
    await expect(schedules.remove(MAIL, "nightly", call)).rejects.toThrow("may still fire");
    await expect(schedules.remove(MAIL, "nightly", call)).rejects.toThrow("may still fire");
    asked.mockResolvedValue([]);
    await schedules.remove(MAIL, "nightly", call);
    expect(asked).toHaveBeenLastCalledWith(1, { revision: 2, name: "nightly" });
  });

  it.each([
    [["write topic jobs"], "ok", undefined],
    [["describe group mail", "describe topic jobs"], "ACCESS_DENIED", undefined],
    [["read group mail", "write topic jobs"], "ok", undefined],
    [["read group mail", "manage group mail", "read topic jobs"], "ACCESS_DENIED", JOB],
    [["write topic other"], "ACCESS_DENIED", "ACCESS_DENIED"],
  ])("is changed by writers and shown in full to readers: %j", async (rights, change, shown) => {
    const { set, schedules, cluster, call } = await openQueue();
    await set();
    const secured = await SecuredCluster.of(cluster);
    const asUser = {
      ...call,
      principal: await secured.user("ann", { granted: grantsOf(...rights) }),
    };
    expect(
      await schedules.list(MAIL, asUser).then((list) => list.schedules[0]!.job, codeOf),
    ).toEqual(shown);
    expect(await schedules.set(MAIL, NIGHTLY, asUser).then(() => "ok", codeOf)).toBe(change);
    expect(await schedules.remove(MAIL, "nightly", asUser).then(() => "ok", codeOf)).toBe(change);
  });
});

function codeOf(error: unknown): string {
  return CodedError.from(error).code;
}
