import { expect, it, vi } from "vitest";
import { whenAborted } from "./when-aborted.ts";

it("calls back once, also for a signal that aborted before", () => {
  const controller = new AbortController();
  const [before, after, forgotten] = [vi.fn(), vi.fn(), vi.fn()];
  whenAborted(controller.signal, before);
  whenAborted(controller.signal, forgotten)();
  controller.abort();
  whenAborted(controller.signal, after);
  expect([before, after, forgotten].map((callback) => callback.mock.calls.length)).toEqual([
    1, 1, 0,
  ]);
});
