import { SeededRandom } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { PagedRows } from "./paged-rows.ts";

it("agrees with a sorted array while its pages split, join and empty", () => {
  const random = new SeededRandom(testSeed());
  const rows = new PagedRows(3, 4);
  const model = new Set<number>();
  const seek = (value: number) => rows.seek(value >> 3, value & 7);
  for (let step = 0; step < 4_000; step++) {
    const value = Math.floor(random.fraction() * 100);
    const grows = step % 1_000 < 300;
    if (grows && !model.has(value)) {
      model.add(value);
      rows.insert([value >> 3, value & 7, 0]);
      rows.set(2, value);
    } else if (model.delete(value) && seek(value)) rows.remove();
    const from = Math.floor(random.fraction() * 100);
    const found = [];
    for (let has = seek(from); has; has = rows.next()) found.push(rows.get(2));
    expect(found).toEqual([...model].filter((each) => each >= from).toSorted((a, b) => a - b));
  }
});
