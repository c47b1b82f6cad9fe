import { expect, it } from "vitest";
import { type ConcurrencyOptions, mapConcurrently } from "./map-concurrently.ts";
import { settle } from "./testing/manual-time.ts";

/** Maps four items, two at a time. The test ends each call. */
function start(options: Partial<ConcurrencyOptions> = {}) {
  const calls = [0, 1, 2, 3].map(() => Promise.withResolvers<string>());
  const seen = { started: [] as number[], outcome: "pending" as unknown };
  const action = (item: number) => {
    seen.started.push(item);
    return calls[item].promise;
  };
  void mapConcurrently([0, 1, 2, 3], { concurrency: 2, ...options }, action).then(
    (results) => (seen.outcome = results),
    (error) => (seen.outcome = error),
  );
  const end = async (item: number, how: "resolve" | "reject") => {
    calls[item][how](`${how} ${item}`);
    await settle();
  };
  return { seen, end };
}

it("starts a call when another ends, and returns the results in the order of the items", async () => {
  const { seen, end } = start();
  expect(seen.started).toEqual([0, 1]);
  await end(1, "resolve");
  expect(seen.started).toEqual([0, 1, 2]);
  for (const item of [2, 3, 0]) await end(item, "resolve");
  expect(seen.outcome).toEqual(["resolve 0", "resolve 1", "resolve 2", "resolve 3"]);
});

it("by default starts nothing after a failure, and waits for the running calls", async () => {
  const { seen, end } = start();
  await end(1, "reject");
  expect(seen.outcome).toBe("pending");
  await end(0, "reject");
  expect(seen).toEqual({ started: [0, 1], outcome: "reject 1" });
});

it.each([
  ["stop", [0, 1]],
  ["continue", [0, 1, 2]],
] as const)("with %s rejects at once, and starts the items %j", async (afterFailure, started) => {
  const { seen, end } = start({ afterFailure });
  await end(1, "reject");
  expect(seen.outcome).toBe("reject 1");
  await end(0, "resolve");
  expect(seen.started).toEqual(started);
});

it("resolves without items, and refuses a concurrency that would skip all items", async () => {
  const action = async (item: number) => item;
  expect(await mapConcurrently([], { concurrency: 2 }, action)).toEqual([]);
  await expect(mapConcurrently([1], { concurrency: 0 }, action)).rejects.toThrow("at least 1");
});
