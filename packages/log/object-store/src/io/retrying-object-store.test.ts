import { SeededRandom } from "@stratalog/base";
import { ManualTime, testSeed } from "@stratalog/base/testing";
import { expect, it, vi } from "vitest";
import { StoreFailure, type StoreTrouble } from "../ports/store-failure.ts";
import { MemoryObjectStore } from "./memory-object-store.ts";
import { RetryingObjectStore } from "./retrying-object-store.ts";

function storeWith(trouble: StoreTrouble) {
  const [inner, time] = [new MemoryObjectStore(), new ManualTime()];
  const attemptsAtMs: number[] = [];
  const get = vi.spyOn(inner, "get").mockImplementation(() => {
    attemptsAtMs.push(time.monotonicMs());
    return Promise.reject(new StoreFailure(trouble, "it failed"));
  });
  const random = new SeededRandom(testSeed());
  const store = new RetryingObjectStore(inner, { timers: time, random });
  const outcomeOf = async (call: Promise<unknown>) => {
    const outcome = call.catch((error: unknown) => error);
    await time.advanceAsync(100_000);
    return await outcome;
  };
  return { store, get, attemptsAtMs, outcomeOf };
}

it.each([
  ["faulty", [50, 100, 200, 400, 800, 1600, 3200]],
  ["unreachable", [50, 100, 200, 400, 800, 1600, 3200]],
  ["overloaded", [1000, 2000, 4000, 8000, 16_000, 20_000, 20_000]],
  ["slow", [50, 100]],
  ["refused", []],
  ["no-bucket", []],
  ["wrong-region", []],
  ["full", []],
  ["other", []],
] as const)("retries the trouble %s after at most %j ms", async (trouble, boundsMs) => {
  const { store, attemptsAtMs, outcomeOf } = storeWith(trouble);
  expect(await outcomeOf(store.get("a"))).toMatchObject({ trouble });
  expect(attemptsAtMs).toHaveLength(boundsMs.length + 1);
  for (const [at, boundMs] of boundsMs.entries()) {
    const delayMs = attemptsAtMs[at + 1]! - attemptsAtMs[at]!;
    expect(delayMs).toBeGreaterThanOrEqual(boundMs / 2);
    expect(delayMs).toBeLessThanOrEqual(boundMs);
  }
});

it("makes single attempts during an outage, and retries again after a success", async () => {
  const { store, get, outcomeOf } = storeWith("faulty");
  await outcomeOf(store.get("a"));
  await outcomeOf(store.get("a"));
  expect(get).toHaveBeenCalledTimes(8 + 1);
  await store.list("");
  await outcomeOf(store.get("a"));
  expect(get).toHaveBeenCalledTimes(8 + 1 + 8);
});

it("stops retrying when the caller aborts", async () => {
  const { store, get, outcomeOf } = storeWith("overloaded");
  const caller = new AbortController();
  const call = store.get("a", undefined, caller.signal);
  caller.abort("given up");
  expect(await outcomeOf(call)).toBe("given up");
  expect(get).toHaveBeenCalledTimes(1);
});
