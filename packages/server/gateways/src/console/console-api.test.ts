import { ByteBudget } from "@stratalog/base";
import { expect, it, vi } from "vitest";
import type { CallTarget } from "./call-target.ts";
import { ConsoleApi } from "./console-api.ts";

function serve(target: CallTarget, memory = new ByteBudget(2_500)) {
  const options = { target, memory, isReadOnly: false };
  return (body: object) => new ConsoleApi(options).calls(Buffer.from(JSON.stringify(body)));
}

const callsOf = (method: string, length: number) => Array.from({ length }, () => ({ method }));

it.each([
  ["getMetadata", 3],
  ["commitOffsets", 100],
])("makes %s %i times of 100 with memory for three answers", async (method, count) => {
  const memory = new ByteBudget(2_500);
  const target = vi.fn(() => Promise.resolve("x".repeat(1_000)));
  const answer = await serve(target, memory)({ calls: callsOf(method, 100) });
  expect(target).toHaveBeenCalledTimes(count);
  expect(JSON.parse(answer)).toHaveProperty("outcomes.length", 100);
  expect(memory.usedBytes).toBe(0);
});

it("counts the values of a body before it parses them", async () => {
  const ask = serve(() => Promise.resolve({}));
  await expect(ask({ calls: callsOf("", 200_000) })).rejects.toThrow("250000 values");
});

it("makes calls in order only up to the first failure", async () => {
  const ask = serve(() => Promise.reject(new Error("lost")));
  const answer = await ask({ calls: callsOf("produce", 2), inOrder: true });
  expect(JSON.parse(answer)).toHaveProperty("outcomes.length", 1);
});

it("refuses bytes that are given as a length, which the encoder would allocate", async () => {
  const request = { records: [{ value: { length: 1_000_000 } }] };
  const answer = await serve(() => Promise.resolve({}))({
    calls: [{ method: "produce", request }],
  });
  expect(answer).toContain("the request of produce is malformed");
});
