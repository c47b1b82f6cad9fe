import { expect, it } from "vitest";
import { problemsOf, showsLoss } from "./compared.ts";

it("only a missing record that was acknowledged counts as a loss", () => {
  const record = { topic: "single", partition: 0, offset: 0n, value: "value" };
  expect(showsLoss(problemsOf([record], new Map()))).toBe(true);
  expect(showsLoss(problemsOf([], new Map([["single/0/0", "never sent"]])))).toBe(false);
  expect(showsLoss(["nothing was acknowledged around this cut"])).toBe(false);
});
