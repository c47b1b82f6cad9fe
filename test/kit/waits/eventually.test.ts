import { expect, it } from "vitest";
import { eventually } from "./eventually.ts";

it("asks until the condition holds", async () => {
  let count = 0;
  await eventually("the third call", async () => ++count === 3, { pollMs: 1 });
  expect(count).toBe(3);
});

it("describes the last state at the timeout", async () => {
  let state = "unasked";
  const waiting = eventually(
    () => `the state is ${state}`,
    () => {
      state = "wrong";
      return false;
    },
    { waitMs: 5, pollMs: 1 },
  );
  await expect(waiting).rejects.toThrow("not within 5 ms: the state is wrong");
});
