import { expect, test } from "vitest";
import { PartialWindow } from "./partial-window.ts";

const HALF_BYTES = 512 * 1024;

test("queues behind a full window take turns, one for each answer", () => {
  const window = new PartialWindow<string>();
  const admit = (queue: string): boolean => window.admit(queue, HALF_BYTES);
  const admitNext = (): string =>
    Array.from(window.next(), (queue) => admit(queue) && queue).join();
  expect(["a", "b", "c", "d", "c"].map(admit)).toEqual([true, true, false, false, false]);
  expect(admitNext()).toBe("");
  window.release("a");
  expect(admitNext()).toBe("c");
  expect(admit("a")).toBe(false);
  window.reopen();
  expect(admitNext()).toBe("d,a");
  window.release("b");
  expect(admit("b")).toBe(false);
});
