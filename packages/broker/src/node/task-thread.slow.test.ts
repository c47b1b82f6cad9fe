import { silentLogger } from "@stratalog/base";
import { expect, onTestFinished, test, vi } from "vitest";
import { TaskThread } from "./task-thread.ts";

const module = new URL(
  `data:text/javascript,${encodeURIComponent(`
    import { setTimeout as sleep } from "node:timers/promises";
    import { serveTasks } from ${JSON.stringify(new URL("serve-tasks.ts", import.meta.url))};
    const stopped = Promise.withResolvers();
    // Stands for an idle connection.
    setInterval(() => {}, 60_000);
    const works = {
      none() {},
      outlastStop: () => stopped.promise.then(() => sleep(20)),
      spin() { for (;;); },
      fail() { throw new Error("a bug"); },
    };
    const execute = async ({ work }) => (await works[work](), { done: work });
    serveTasks(execute, { onStop: stopped.resolve });
  `)}`,
);

function open(stopMsMax = 600_000) {
  const warn = vi.fn();
  const logger = { ...silentLogger, warn };
  const thread = new TaskThread({ module, worker: {}, what: "the thread", logger, stopMsMax });
  onTestFinished(() => thread.stop());
  return { thread, warn };
}

test("a stop lets the thread finish its tasks, and fails later ones", async () => {
  const { thread, warn } = open();
  const answers = Promise.all(["outlastStop", "none"].map((work) => thread.run({ work })));
  const stops = [thread.stop(), thread.stop()];
  await expect(thread.run({ work: "none" })).rejects.toMatchObject({ code: "THROTTLED" });
  expect(await answers).toMatchObject([{ done: "outlastStop" }, { done: "none" }]);
  await Promise.all(stops);
  expect(warn).not.toHaveBeenCalled();
});

test("an idle thread ends by itself, and starts again with the next task", async () => {
  const { thread, warn } = open();
  for (let round = 0; round < 2; round++) {
    expect(await thread.run({ work: "none" })).toMatchObject({ done: "none" });
    await thread.stop();
  }
  expect(warn).not.toHaveBeenCalled();
});

test("a stop terminates a thread whose task does not end in time", async () => {
  const { thread, warn } = open(50);
  await thread.run({ work: "none" });
  const lost = expect(thread.run({ work: "spin" })).rejects.toMatchObject({ code: "THROTTLED" });
  await thread.stop();
  await lost;
  expect(warn).toHaveBeenCalledOnce();
});

test("an exception ends the thread and fails its tasks", async () => {
  const { thread } = open();
  await expect(thread.run({ work: "fail" })).rejects.toThrow("a bug");
  expect(await thread.run({ work: "none" })).toMatchObject({ done: "none" });
});
