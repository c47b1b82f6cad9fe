import { SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import type { WaitJobsRequest } from "@stratalog/protocol";
import { describe, expect, it } from "vitest";
import { Stratalog } from "../api/stratalog.ts";
import type { CallLimits, Connection } from "../ports/transport.ts";

/** A client whose broker knows the queue "exports", and never answers a wait. */
function start() {
  const time = new ManualTime();
  const polls: WaitJobsRequest[] = [];
  const spareTimes: number[] = [];
  const call = async (_: string, method: string, request: WaitJobsRequest, limits: CallLimits) => {
    if (method === "getMetadata") return { clusterId: "c", brokers: [], topics: [] };
    if (method === "waitJobs") spareTimes.push(limits.timeoutMs - request.maxWaitMs);
    if (method === "waitJobs") return await new Promise(() => polls.push(request));
    return { queue: { name: "exports", topic: "exports", queueId: "t/1" } };
  };
  const transport = { connect: () => ({ call, close() {} }) as unknown as Connection };
  const random = new SeededRandom(1);
  const environment = { clock: time, timers: time, random, transport, logger: silentLogger };
  const log = new Stratalog(environment, { brokers: ["broker:1"] });
  return { time, polls, spareTimes, open: () => log.queue({ name: "exports" }) };
}

describe("waits for jobs", () => {
  it("share one poll, even if each has its own queue object", async () => {
    const { time, polls, open } = start();
    for (let offset = 0; offset < 300; offset++) void open().wait(`0/${offset}`);
    await time.advanceAsync(100);
    expect(polls.at(-1)?.ranges).toEqual([{ offset: 0, count: 300 }]);
    expect(new Set(polls.map(({ waiter }) => waiter)).size).toBe(1);
  });

  it("go on when another one is closed or invalid", async () => {
    const { time, polls, open } = start();
    const [closing, staying] = [open(), open()];
    const ends: unknown[] = [];
    const note = (error: { code: string }) => ends.push(error.code);
    closing.wait("0/1").catch(note);
    staying.wait("0/2").catch(note);
    staying.wait({ partition: 0, offset: BigInt(Number.MAX_SAFE_INTEGER) }).catch(note);
    await time.advanceAsync(100);
    void closing.close();
    await time.advanceAsync(100);
    expect(ends).toEqual(["INVALID_REQUEST", "CLOSED"]);
    expect(polls.at(-1)?.ranges).toEqual([{ offset: 1, count: 2 }]);
  });

  it("in few partitions hold a call for 3 seconds", async () => {
    const { time, polls, spareTimes, open } = start();
    for (let partition = 0; partition < 100; partition++) void open().wait(`${partition}/0`);
    await time.advanceAsync(100);
    expect(polls.map(({ maxWaitMs }) => maxWaitMs)).toEqual(Array(100).fill(3_000));
    expect(new Set(spareTimes)).toEqual(new Set([2_000]));
  });

  it("in many partitions hold longer calls, which end apart and have time to spare", async () => {
    const { time, polls, spareTimes, open } = start();
    const queue = open();
    for (let partition = 0; partition < 1_000; partition++) void queue.wait(`${partition}/0`);
    await time.advanceAsync(100);
    const seconds = new Set(polls.map(({ maxWaitMs }) => Math.floor(maxWaitMs / 1_000)));
    expect([Math.min(...seconds), Math.max(...seconds), seconds.size]).toEqual([3, 14, 12]);
    expect(new Set(spareTimes)).toEqual(new Set([8_000]));
  });
});
