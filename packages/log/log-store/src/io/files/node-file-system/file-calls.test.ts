import { ManualTime } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { FileCalls } from "./file-calls.ts";

/** Calls whose result tells where they ran. The clock moves only within a blocking call. */
function rig() {
  const timers = new ManualTime();
  let nowMs = 0;
  const calls = new FileCalls({ timers, clock: { monotonicMs: () => nowMs, wallMs: () => nowMs } });
  const call = (durationMs = 0): Promise<string> =>
    calls.run(
      "read",
      "/file",
      (done) => done(null, "pool"),
      () => {
        nowMs += durationMs;
        return "here";
      },
    );
  return { calls, call, endTurn: () => timers.advance(0) };
}

test("calls block only while that is allowed, also when the work fails", async () => {
  const { calls, call } = rig();
  expect(await call()).toBe("pool");
  expect(await calls.allowBlocking(call)).toBe("here");
  await expect(calls.allowBlocking(() => Promise.reject(new Error("no")))).rejects.toThrow("no");
  expect(await call()).toBe("pool");
});

test("after a call that waited for the disk, the rest of the turn goes to the pool", async () => {
  const { calls, call, endTurn } = rig();
  const places = await calls.allowBlocking(async () => {
    const first = await Promise.all([call(0.125), call(1), call(), call()]);
    endTurn();
    return [...first, await call()];
  });
  expect(places).toEqual(["here", "here", "pool", "pool", "here"]);
});

test("quick calls leave the event loop a turn every 50 ms", async () => {
  const { calls, call } = rig();
  const many = () => Promise.all(Array.from({ length: 1_000 }, () => call(0.125)));
  expect((await calls.allowBlocking(many)).indexOf("pool")).toBe(400);
});

test("a blocking call fails with the port's error code", async () => {
  const { calls } = rig();
  const refuse = (): never => {
    throw Object.assign(new Error("quota"), { code: "EDQUOT" });
  };
  const writing = calls.allowBlocking(() => calls.run("write", "/file", () => {}, refuse));
  await expect(writing).rejects.toMatchObject({ code: "ENOSPC", operation: "write" });
});
