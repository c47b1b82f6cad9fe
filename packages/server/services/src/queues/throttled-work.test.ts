import { CodedError, present } from "@stratalog/base";
import { expect, it, vi } from "vitest";
import { ANONYMOUS } from "../access/principal.ts";
import { scriptedQueue } from "../testing/scripted-queues.ts";
import type { WorkNews } from "./work-stream.ts";

const DONE = { offset: 0, count: 1, holder: { token: 1 }, action: "done" } as const;
const HOLD = { ...DONE, offset: 1, action: "release", delayMs: 500, holdsQueue: true } as const;

it("a request with a hold that cannot work settles nothing", async () => {
  const { services, queue, at } = await scriptedQueue(2);
  const settle = (change: object) =>
    services.work.settle(queue, 0, [DONE, { ...HOLD, ...change }], ANONYMOUS);
  await expect(settle({})).rejects.toThrow("one partition, and mail has 2");
  await expect(settle({ delayMs: undefined })).rejects.toThrow("a delay");
  await expect(settle({ action: "retry" })).rejects.toThrow("the action release");
  expect(at(0).settled).toEqual([]);
});

it("a resume succeeds while the partition has no leader", async () => {
  const { services, call, at, time } = await scriptedQueue(1);
  const endHold = vi.spyOn(at(0), "endHold");
  endHold.mockRejectedValue(new CodedError("LEADER_NOT_AVAILABLE", "an election"));
  const resuming = services.queues.alter({ name: "mail" }, { isPaused: false }, call);
  const [info] = await Promise.all([resuming, time.advanceAsync(5_000)]);
  expect(info.isPaused).toBe(false);
  expect(endHold).toHaveBeenCalled();
});

it("a stream hears of a hold at once, and of no jobs that it cannot get", async () => {
  const { services, queue, at, time } = await scriptedQueue(1);
  at(0).add(5);
  const held = { ...present(at(0).status(), "a status"), throttle: { reason: "held" } };
  vi.spyOn(at(0), "status").mockReturnValue(held);
  const sent: WorkNews[] = [];
  const send = (news: WorkNews): void => void sent.push(news);
  const stream = { isWritable: true, send, setReading() {}, end() {}, fail() {} };
  services.work.openSession({ queue, worker: "ann", lockMs: 1_000, principal: ANONYMOUS, stream });
  await time.advanceAsync(1_000);
  await services.work.settle(queue, 0, [HOLD], ANONYMOUS);
  await time.advanceAsync(0);
  expect(sent).toMatchObject([
    { layout: { supportsHold: true }, hasJobs: false },
    { wasHeld: true, hasJobs: false },
  ]);
});
