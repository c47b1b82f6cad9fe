import { expect, it } from "vitest";
import { eventually, eventuallyWithin } from "./eventually.ts";

it("asks until the condition holds", async () => {
  let count = 0;
  await eventually("the third call", async () => ++count === 3, { pollMs: 1 });
  expect(count).toBe(3);
});

it("describes the last state at the timeout", async () => {
  let state = "unasked";
  const waiting = eventuallyWithin(5, 1)(
    () => `the state is ${state}`,
    () => {
      state = "wrong";
      return false;
    },
  );
  await expect(waiting).rejects.toThrow("not within 5 ms: the state is wrong");
});
