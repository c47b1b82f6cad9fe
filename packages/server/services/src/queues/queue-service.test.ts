import { CodedError } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import type { Call } from "../call.ts";
import type { Services } from "../services.ts";
import { scriptedQueue } from "../testing/scripted-queues.ts";
import { grantsOf, SecuredCluster } from "../testing/secured-cluster.ts";
import type { JobAddress } from "./job-query.ts";

const MAIL = { name: "mail" };
const FIRST = { partition: 0, offset: 0 };
const NO_LEADER = new CodedError("LEADER_NOT_AVAILABLE", "an election");

describe("a whole queue", () => {
  it("is the sum of its partitions, after an election, and names one that stays silent", async () => {
    const { services, call, at, time } = await scriptedQueue(3);
    for (const partition of [0, 1, 2]) at(partition).add(partition + 1);
    for (const partition of [1, 2]) at(partition).refusal = NO_LEADER;
    const describing = services.queues.describe(MAIL, call);
    await time.advanceAsync(1_000);
    at(1).refusal = undefined;
    await time.advanceAsync(3_000);
    expect(await describing).toMatchObject({
      counts: { waiting: 3 },
      oldestMs: 2,
      partitions: [{ partition: 0 }, { partition: 1 }],
      failures: [{ partition: 2, error: NO_LEADER }],
    });
  });

  it("is listed in pages of up to 1,000 jobs, each job once", async () => {
    const { services, call, at } = await scriptedQueue(3);
    at(0).add(1_000);
    at(2).add(1_500);
    const pages: string[][] = [];
    let start: JobAddress | undefined;
    do {
      const page = await services.queues.peek(
        MAIL,
        { maxJobs: 1_001, hasRecords: false, start },
        call,
      );
      pages.push(page.jobs.map(({ partition, offset }) => `${partition}/${offset}`));
      start = page.next;
    } while (start !== undefined);
    expect(pages.map(({ length }) => length)).toEqual([1_000, 1_000, 500]);
    expect(new Set(pages.flat()).size).toBe(2_500);
  });

  it("loses no more jobs to a purge than were asked for, also when an outcome is unknown", async () => {
    const { services, call, at, partitions } = await scriptedQueue(3);
    for (const partition of partitions) partition.add(10);
    expect(await services.queues.purge(MAIL, { maxJobs: 12 }, call)).toEqual({
      count: 12,
      failures: [],
    });
    at(1).refusal = new CodedError("OUTCOME_UNKNOWN", "the leader changed");
    const tally = await services.queues.purge(MAIL, { maxJobs: 5 }, call);
    expect(tally).toMatchObject({ count: 0, failures: [{ partition: 1 }] });
    expect(partitions.map(({ waiting }) => waiting)).toEqual([0, 8, 10]);
  });

  it.each<[string, (services: Services, call: Call) => Promise<unknown>]>([
    ["name one", ({ queues }, call) => queues.purge(MAIL, { fromOffset: 3 }, call)],
    ["cannot be purged", ({ queues }, call) => queues.purge(MAIL, { states: ["locked"] }, call)],
    ["0 to 1, not 2", ({ queues }, call) => queues.revive(MAIL, { partition: 2 }, call)],
    ["no queue post", ({ queues }, call) => queues.delete({ name: "post" }, call)],
    ["lockMs must be", ({ queues }, call) => queues.alter(MAIL, { lockMs: 1_000.5 }, call)],
    ['queue name "a b"', ({ queues }, call) => queues.create({ name: "a b" }, call)],
    [
      "with 2 partitions",
      ({ queues }, call) => queues.create({ name: "b", topic: "jobs", partitionCount: 5 }, call),
    ],
    [
      "no topic none",
      ({ work }, call) => work.join({ name: "g", topic: "none", from: "latest" }, call),
    ],
  ])("refuses bad input with a sentence: %s", async (sentence, ask) => {
    const { services, call } = await scriptedQueue(2);
    await expect(ask(services, call)).rejects.toThrow(sentence);
  });
});

describe("a name", () => {
  it("means the created queue whoever joins elsewhere, and else needs its topic", async () => {
    const { services, call } = await scriptedQueue(1);
    await services.queues.create({ name: "post" }, call);
    for (const name of ["mail", "group"]) {
      for (const topic of ["jobs", "post"])
        await services.work.join({ name, topic, from: "latest" }, call);
    }
    expect(services.queues.info(MAIL, call)).toMatchObject({ topic: "jobs", origin: "created" });
    expect(() => services.queues.info({ name: "group" }, call)).toThrow("name one: jobs, post");
    expect(services.queues.list({ topic: "post" }, call).map(({ name }) => name)).toEqual([
      "group",
      "mail",
      "post",
    ]);
  });
});

describe("rights", () => {
  const READ = ["read group mail", "read topic jobs"];
  const MANAGE = ["manage group mail", "read topic jobs"];

  it.each<[string, string[], (services: Services, call: Call) => unknown]>([
    [
      "describe",
      ["describe group mail", "describe topic jobs"],
      ({ queues }, call) => queues.describe(MAIL, call),
    ],
    ["finding the topic", ["write topic jobs"], ({ queues }, call) => queues.info(MAIL, call)],
    ["peek", READ, ({ queues }, call) => queues.peek(MAIL, { maxJobs: 1, hasRecords: true }, call)],
    [
      "get",
      ["describe group mail", "describe topic jobs"],
      ({ queues }, call) => queues.get(MAIL, FIRST, { hasRecord: true }, call),
    ],
    [
      "an abort",
      READ,
      ({ queues }, call) => queues.cancelJobs(MAIL, FIRST, { aborts: true }, call),
    ],
    ["revive", READ, ({ queues }, call) => queues.revive(MAIL, {}, call)],
    ["cancel", READ, ({ queues }, call) => queues.cancel(MAIL, { partition: 0, offset: 0 }, call)],
    [
      "a join",
      ["read group g", "read topic jobs"],
      ({ work }, call) => work.join({ name: "g", topic: "jobs", from: "latest" }, call),
    ],
    ["purge", MANAGE, ({ queues }, call) => queues.purge(MAIL, {}, call)],
    ["reset", MANAGE, ({ queues }, call) => queues.reset(MAIL, "latest", call)],
    ["pause", MANAGE, ({ queues }, call) => queues.alter(MAIL, { isPaused: true }, call)],
    ["delete", MANAGE, ({ queues }, call) => queues.delete(MAIL, call)],
    [
      "removesDone",
      [...MANAGE, "manage topic jobs"],
      ({ queues }, call) => queues.alter(MAIL, { removesDone: true }, call),
    ],
    [
      "a queue with its topic",
      ["manage group new", "read topic new", "manage topic new"],
      ({ queues }, call) => queues.create({ name: "new" }, call),
    ],
  ])("for %s are %j, and no fewer", async (_, rights, ask) => {
    const { services, cluster, call } = await scriptedQueue(1);
    const secured = await SecuredCluster.of(cluster);
    const askWith = async (user: string, granted: string[]) =>
      await ask(services, {
        ...call,
        principal: await secured.user(user, { granted: grantsOf(...granted) }),
      });
    for (const [index, right] of rights.entries()) {
      const fewer = rights.filter((each) => each !== right);
      await expect(askWith(`u${index}`, fewer)).rejects.toMatchObject({ code: "ACCESS_DENIED" });
    }
    await askWith("all", rights);
  });

  it("keep the record, its key and the error's message from those who may not peek", async () => {
    const {
      services: { queues },
      cluster,
      call,
      at,
    } = await scriptedQueue(1);
    const granted = grantsOf("describe group mail", "describe topic jobs");
    const principal = await (await SecuredCluster.of(cluster)).user("bob", { granted });
    const job = { offset: 0, state: "dead", failure: { code: "BAD", message: "a secret" } };
    const get = vi.spyOn(at(0), "get").mockResolvedValue({ type: "found", job } as never);
    const found = await queues.get(MAIL, FIRST, { hasRecord: true }, { ...call, principal });
    expect(found).toMatchObject({ failure: { code: "BAD", message: "" } });
    expect(get).toHaveBeenCalledWith(1, 0, { hasRecord: false });
    const byKey = queues.get(
      MAIL,
      { key: Uint8Array.of(1) },
      { hasRecord: false },
      { ...call, principal },
    );
    await expect(byKey).rejects.toMatchObject({ code: "ACCESS_DENIED" });
  });

  it("keep the busiest keys from those who may not peek", async () => {
    const { services, cluster, call, at } = await scriptedQueue(2);
    const secured = await SecuredCluster.of(cluster);
    const key = { key: Uint8Array.of(7), waiting: 1, locked: 0, isAtLimit: false };
    const status = { ...(await at(1).describe()), busiestKeys: [key] };
    vi.spyOn(at(1), "describe").mockResolvedValue(status);
    const describeAs = async (user: string, ...rights: string[]) => {
      const principal = await secured.user(user, { granted: grantsOf(...rights) });
      return await services.queues.describe(MAIL, { ...call, principal });
    };
    expect((await describeAs("ann", ...READ)).busiestKeys).toEqual([{ ...key, partition: 1 }]);
    const hidden = await describeAs("bob", "read group mail", "describe topic jobs");
    expect(hidden.busiestKeys).toEqual([]);
    expect(hidden.partitions[1]).not.toHaveProperty("busiestKeys");
  });

  it("hide queues from lists, and a deletion is audited", async () => {
    const { services, cluster, call, audited } = await scriptedQueue(1);
    const secured = await SecuredCluster.of(cluster);
    const bob = await secured.user("bob", { granted: grantsOf("describe group mail") });
    expect(services.queues.list({}, { principal: bob })).toEqual([]);
    const principal = await secured.user("ann", { granted: grantsOf(...MANAGE) });
    expect(services.queues.list({}, { principal })).toHaveLength(1);
    await services.queues.delete(MAIL, { ...call, principal });
    expect(audited.at(-1)).toMatchObject({
      user: "ann",
      operation: "manageQueue",
      on: "group mail",
    });
  });
});
