import { expect, test } from "vitest";
import { PartialWindow } from "./partial-window.ts";

const HALF_BYTES = 512 * 1024;

test("queues behind a full window take turns, one for each answer", () => {
  const window = new PartialWindow<string>();
  const admit = (queue: string): boolean => window.admit(queue, HALF_BYTES);
  const turns = (): string => Array.from(window.next(), (queue) => admit(queue) && queue).join();
  expect(["a", "b", "c", "d", "c"].map(admit)).toEqual([true, true, false, false, false]);
  expect(turns()).toBe("");
  window.release("a");
  expect(turns()).toBe("c");
  expect(admit("a")).toBe(false);
  window.reopen();
  expect(turns()).toBe("d,a");
  window.release("b");
  expect(admit("b")).toBe(false);
});
