import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { StateTable } from "./state-table.ts";

const KEYS = ["a", "b", "c"];
const IDLE = { idleMs: 1_000, inputCount: 1 };

const contentOf = (table: StateTable, keys = KEYS) =>
  keys.map((key) => table.names(key, undefined).map((name) => [name, table.get(key, name)]));

function handle(table: StateTable, key: string, timeMs: number, changes?: object): void {
  table.noteTime(0, timeMs);
  table.apply(key, changes && new Map(Object.entries(changes)));
}

function restarted(table: StateTable): StateTable {
  const loaded = new StateTable(IDLE);
  for (const record of table.takeChanges()) loaded.load(record);
  return loaded;
}

it("has the same states as a table that loads what it has written", async () => {
  const step = fc.record({
    key: fc.constantFrom(...KEYS),
    timeMs: fc.integer({ min: 0, max: 5_000 }),
    changes: fc.dictionary(fc.constantFrom("x", "y", "z"), fc.constantFrom("", "1", "2", null)),
    commits: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), fc.boolean(), (steps, expires) => {
      const [table, loaded] = [new StateTable(expires ? IDLE : undefined), new StateTable()];
      const commit = () => table.takeChanges().forEach((record) => loaded.load(record));
      for (const { key, timeMs, changes, commits } of steps) {
        handle(table, key, timeMs, changes);
        if (commits) commit();
      }
      commit();
      expect(contentOf(loaded)).toEqual(contentOf(table));
      expect(table.changedBytes).toBe(0);
    }),
  );
});

it("writes only the last change of a state, and no deletion of one that never was", () => {
  const table = new StateTable();
  for (const value of ["1", "2"]) handle(table, "a", 0, { x: value, y: null });
  expect(table.takeChanges()).toMatchObject([{ key: "a", name: "x", value: "2" }]);
});

describe("with idleMs", () => {
  it("removes idle keys faster than new ones come", () => {
    const table = new StateTable(IDLE);
    const keys = Array.from({ length: 10_000 }, (_, at) => `${at}`);
    for (const key of keys) handle(table, key, 10 * Number(key), { x: "1" });
    const left = keys.filter((key) => table.get(key, "x") !== undefined);
    expect(left.slice(-100)).toEqual(keys.slice(-100));
    expect(left.length).toBeLessThan(300);
  });

  it("keeps a key that is only read, also across a restart", () => {
    let table = new StateTable(IDLE);
    handle(table, "a", 0, { x: "1" });
    for (let timeMs = 900; timeMs < 9_000; timeMs += 900) {
      for (const key of ["b", "b", "a"]) handle(table, key, timeMs);
      table = restarted(table);
    }
    expect(table.get("a", "x")).toBe("1");
  });

  it("waits for the slowest input", () => {
    const table = new StateTable({ ...IDLE, inputCount: 2 });
    handle(table, "a", 0, { x: "1" });
    for (const timeMs of [9_000, 9_001]) handle(table, "b", timeMs);
    expect(table.get("a", "x")).toBe("1");
    table.noteTime(1, 9_000);
    for (const timeMs of [9_002, 9_003]) handle(table, "b", timeMs);
    expect(table.get("a", "x")).toBeUndefined();
  });
});
