import { CodedError } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import { ANONYMOUS } from "../access/principal.ts";
import { scriptedQueue } from "../testing/scripted-queues.ts";
import type { WorkNews } from "./work-stream.ts";

const WAIT = { maxJobs: 2, maxWaitMs: 5_000 };

async function open() {
  const rig = await scriptedQueue(1);
  const sent: WorkNews[] = [];
  const stream = {
    isWritable: true,
    isReading: true,
    isEnded: false,
    send: (news: WorkNews) => void sent.push(news),
    setReading: (isReading: boolean) => void (stream.isReading = isReading),
    end: () => void (stream.isEnded = true),
    fail: (error: unknown) => expect.unreachable(String(error)),
  };
  const worker = { queue: rig.queue, worker: "ann", lockMs: undefined, principal: ANONYMOUS };
  const session = rig.services.work.openSession({ ...worker, stream });
  await rig.time.advanceAsync(0);
  expect(sent.splice(0)).toMatchObject([{ layout: { partitionCount: 1, partitions: [0] } }]);
  return { ...rig, session, stream, sent, worker };
}

describe("a worker's stream", () => {
  it("says once that jobs wait, and again only after an ask", async () => {
    const { session, sent, at, time } = await open();
    at(0).add(5);
    await time.advanceAsync(1_000);
    expect(sent.splice(0)).toMatchObject([{ hasJobs: true, deliveries: [] }]);
    session.ask({ id: 7, ...WAIT });
    await time.advanceAsync(100);
    expect(sent.flatMap(({ deliveries }) => deliveries)).toMatchObject([{ id: 7, locks: [{}] }]);
    expect(sent.filter(({ hasJobs }) => hasJobs)).toHaveLength(1);
  });

  it("checks its layout rarely while nothing changes, and soon after a change", async () => {
    const { services, sent, at, time } = await open();
    await time.advanceAsync(1_000);
    const checks = vi.spyOn(services.work, "layoutOf");
    await time.advanceAsync(30_000);
    expect(checks).toHaveBeenCalledTimes(6);
    at(0).refusal = new CodedError("NOT_LEADER", "another broker leads");
    await time.advanceAsync(750);
    expect(sent).toMatchObject([{ layout: { partitions: [] } }]);
  });

  it("answers waiting asks at a recall, and before its end", async () => {
    const { session, sent, stream, time } = await open();
    session.ask({ id: 1, ...WAIT });
    session.recall();
    session.ask({ id: 2, ...WAIT });
    await time.advanceAsync(0);
    expect(sent.splice(0)).toMatchObject([{ deliveries: [{ id: 1, locks: [] }] }]);
    session.end();
    await time.advanceAsync(0);
    expect([sent, stream.isEnded]).toMatchObject([[{ deliveries: [{ id: 2 }] }], true]);
  });

  it("stops reading a worker that does not read, and gives back what it could not send", async () => {
    const { session, stream, at, time } = await open();
    stream.isWritable = false;
    at(0).add(2);
    session.ask({ id: 1, ...WAIT });
    await time.advanceAsync(0);
    expect([stream.isReading, at(0).settled]).toEqual([false, []]);
    session.close();
    await time.advanceAsync(0);
    expect(at(0).settled).toMatchObject([{ action: "release", count: 2 }]);
  });

  it("lists the worker's jobs at its start, and when the same broker is elected again", async () => {
    const { services, worker, stream, sent, at, time } = await open();
    at(0).lockedFor = (_queue, token) => [{ token, offset: 3, count: 1 }];
    services.work.openSession({ ...worker, workerId: 7, stream });
    for (const term of [1, 2]) {
      at(0).termOf = () => term;
      await time.advanceAsync(30_000);
      const listed = sent.splice(0).flatMap(({ ownJobs }) => ownJobs);
      expect(listed).toEqual([{ partition: 0, token: 7, offset: 3, count: 1 }]);
    }
  });

  it("locks no more jobs once the worker has opened another", async () => {
    const { services, worker, stream, sent, at, time } = await open();
    const [same, fail] = [{ ...worker, workerId: 7 }, vi.fn<() => void>()];
    services.work.openSession({ ...same, stream: { ...stream, fail } }).ask({ id: 1, ...WAIT });
    services.work.openSession({ ...same, stream }).ask({ id: 2, ...WAIT });
    at(0).add(1);
    await time.advanceAsync(100);
    expect(sent.flatMap(({ deliveries }) => deliveries)).toMatchObject([{ id: 2, locks: [{}] }]);
    expect(fail).toHaveBeenCalledOnce();
  });

  it("has up to 16 asks and 10,000 reports unanswered", async () => {
    const { session } = await open();
    const report = { partition: 0, settlements: [], renewTokens: [] };
    for (let id = 0; id < 16; id++) session.ask({ id, ...WAIT });
    for (let id = 0; id < 10_000; id++) session.report({ id, ...report });
    expect(() => session.ask({ id: 0, ...WAIT })).toThrow("16 unanswered asks");
    expect(() => session.report({ id: 0, ...report })).toThrow("10000 unanswered reports");
  });
});
