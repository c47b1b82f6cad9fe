import { SeededRandom } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { MemoryObjectStore } from "../io/memory-object-store.ts";
import { FlakyObjectStore, type StoreFault } from "./flaky-object-store.ts";

function storeWith(fault: StoreFault) {
  const time = new ManualTime();
  const inner = new MemoryObjectStore();
  const store = new FlakyObjectStore(inner, { timers: time, random: new SeededRandom(1) });
  store.set(fault);
  return { time, inner, store };
}

it.each([
  ["slow", undefined, ["a"], ["a"]],
  ["down", "unreachable", [], []],
  ["hang", "slow", [], []],
  ["lost-answer", "unreachable", ["a"], ["a"]],
  ["late-put", "slow", [], ["a"]],
] as const)("%s fails a put as %s, and stores %j, later %j", async (...row) => {
  const [fault, trouble, atDeadline, later] = row;
  const { time, inner, store } = storeWith(fault);
  const outcome = store.put("a", []).catch((error: { trouble: string }) => error.trouble);
  await time.advanceAsync(30_000);
  expect([await outcome, inner.names()]).toEqual([trouble, atDeadline]);
  await time.advanceAsync(300_000);
  expect(inner.names()).toEqual(later);
  expect(store.struck).toEqual(new Map([[fault, 1]]));
});

it("lists a new object late, and still fills the page", async () => {
  const { time, inner, store } = storeWith("late-listing");
  await inner.put("b", []);
  for (const name of ["a", "b"]) await store.put(name, []);
  expect(await store.get("a")).toBeDefined();
  expect(await store.list("", { limit: 1 })).toMatchObject([{ name: "b" }]);
  await time.advanceAsync(10_000);
  expect(await store.list("", { limit: 1 })).toMatchObject([{ name: "a" }]);
});

it("flips one bit of an answer, and none of the object", async () => {
  const { store } = storeWith("bit-flip");
  await store.put("a", [new Uint8Array(9)]);
  const ones = async () => [...(await store.get("a"))!].map((byte) => byte.toString(2)).join("");
  expect(await ones()).toMatch(/^0*10*$/);
  store.heal();
  expect(await ones()).toMatch(/^0+$/);
});
