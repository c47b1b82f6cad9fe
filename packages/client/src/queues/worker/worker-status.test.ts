import { CodedError } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { ScriptedQueue } from "../../testing/scripted-queue.ts";

const BROKEN = new CodedError("BROKER_NOT_AVAILABLE", "the connection broke");

async function start(script = new ScriptedQueue()) {
  const starting = script.log.queue({ name: "mail" }).work({ handler() {} });
  await script.time.advanceAsync(2_500);
  return { script, time: script.time, worker: await starting };
}

describe("a worker's status", () => {
  it("is connecting until a leader has accepted the worker", async () => {
    const script = new ScriptedQueue();
    script.silent.add(1);
    const { time, worker } = await start(script);
    expect(worker.status).toEqual({ state: "connecting", error: undefined });
    script.silent.clear();
    script.endStream(1, BROKEN);
    expect(worker.status).toEqual({ state: "connecting", error: BROKEN });
    await time.advanceAsync(1_000);
    expect(worker.status).toEqual({ state: "running", error: undefined });
  });

  it("ranks closed above disconnected, and that above paused", async () => {
    const { script, time, worker } = await start();
    void worker.pause();
    expect(worker.status).toEqual({ state: "paused", error: undefined });
    script.endStream(1, BROKEN);
    expect(worker.status).toEqual({ state: "disconnected", error: BROKEN });
    await time.advanceAsync(1_000);
    expect(worker.status).toEqual({ state: "paused", error: undefined });
    script.endStream(1, BROKEN);
    void worker.close();
    expect(worker.status).toEqual({ state: "closed", error: BROKEN });
  });

  it("is disconnected while its broker responds but leads nothing", async () => {
    const { script, worker } = await start();
    script.announce({ layout: { partitionCount: 1, partitions: [] } });
    expect(worker.status).toMatchObject({
      state: "disconnected",
      error: { code: "LEADER_NOT_AVAILABLE" },
    });
  });

  it("is disconnected when its broker falls silent", async () => {
    const { script, time, worker } = await start();
    script.silent.add(1);
    await time.advanceAsync(20_000);
    expect(worker.status).toMatchObject({
      state: "disconnected",
      error: { code: "REQUEST_TIMED_OUT" },
    });
  });

  it("has the error that ended the worker, and none after a normal close", async () => {
    const [failing, closing] = [await start(), await start()];
    const error = new CodedError("QUEUE_NOT_FOUND", "the queue was deleted");
    failing.script.endStream(1, error);
    await expect(failing.worker.finished).rejects.toBe(error);
    void failing.worker.close();
    expect(failing.worker.status).toEqual({ state: "closed", error });
    void closing.script.log.close();
    await closing.time.advanceAsync(1_000);
    expect(closing.worker.status).toEqual({ state: "closed", error: undefined });
  });
});
