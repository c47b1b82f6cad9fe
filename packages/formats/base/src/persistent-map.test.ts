import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { PersistentMap } from "./persistent-map.ts";

const step = fc.record({
  key: fc.oneof(fc.string({ maxLength: 3 }), fc.integer({ min: -5, max: 300 }).map(String)),
  value: fc.option(fc.integer(), { nil: undefined }),
});

describe("PersistentMap", () => {
  it("answers like a Map after any history, and old versions keep their answers", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
        let map = PersistentMap.empty<string, number>();
        const model = new Map<string, number>();
        const versions: { map: PersistentMap<string, number>; model: Map<string, number> }[] = [];
        for (const { key, value } of steps) {
          versions.push({ map, model: new Map(model) });
          map = value === undefined ? map.without(key) : map.with(key, value);
          if (value === undefined) model.delete(key);
          else model.set(key, value);
        }
        versions.push({ map, model });
        for (const version of versions) {
          expect(version.map.size).toBe(version.model.size);
          expect(new Map(version.map)).toEqual(version.model);
          for (const { key } of steps) {
            expect(version.map.get(key)).toBe(version.model.get(key));
            expect(version.map.has(key)).toBe(version.model.has(key));
          }
        }
      }),
    );
  });

  it("adds several entries as it adds them one by one, and leaves the old version alone", async () => {
    const entries = fc.array(step.map(({ key, value }) => [key, value] as const));
    await fc.assert(
      fc.property(entries, entries, (first, second) => {
        const before = PersistentMap.of(first);
        const [after, model] = [before.withAll(second), new Map([...first, ...second])];
        const visited = new Map<string, number | undefined>();
        after.forEach((value, key) => visited.set(key, value));
        expect([visited, after.size]).toEqual([model, model.size]);
        expect(new Map(before)).toEqual(new Map(first));
      }),
    );
  });

  it("tells what changed since any earlier version", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 100 }), fc.nat(100), (steps, at) => {
        let map = PersistentMap.empty<string, number>();
        let earlier = map;
        for (const [index, { key, value }] of steps.entries()) {
          if (index === at) earlier = map;
          map = value === undefined ? map.without(key) : map.with(key, value);
        }
        const patched = new Map(earlier);
        for (const [key, value] of map.changesSince(earlier)) {
          expect(patched.get(key)).not.toBe(value);
          if (value === undefined) patched.delete(key);
          else patched.set(key, value);
        }
        expect(patched).toEqual(new Map(map));
      }),
    );
  });

  it("is built from entries, the later of two with one key winning", () => {
    const map = PersistentMap.of<number, string>([
      [1, "a"],
      [70_000, "b"],
      [1, "c"],
    ]);
    expect(map.size).toBe(2);
    expect(map.get(1)).toBe("c");
    expect([...map.keys()].toSorted((a, b) => a - b)).toEqual([1, 70_000]);
    const seen: string[] = [];
    map.forEach((value) => seen.push(value));
    expect(seen.toSorted()).toEqual(["b", "c"]);
  });
});
