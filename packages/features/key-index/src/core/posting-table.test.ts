import { expect, it } from "vitest";
import { PostingList } from "./posting-list.ts";
import { PostingTable } from "./posting-table.ts";

const hashOf = (offset: number) => Uint32Array.of(offset % 500, 0, 0);

function filledTable(): PostingTable {
  const list = new PostingList(1);
  for (let offset = 0; offset < 1_000; offset++) list.add(hashOf(offset), 2 * offset);
  const table = new PostingTable(0);
  table.addRows(list, 0, 0);
  return table;
}

function offsetsIn(table: PostingTable, key: number): number[] {
  const found: number[] = [];
  table.find(hashOf(key), { fromOffset: 0, endOffset: Infinity }, found, Infinity);
  return found.map((posting) => posting / 2);
}

it("finds each row in one of the two tables after a split", () => {
  const table = filledTable();
  expect(offsetsIn(table, 495)).toEqual([995, 495]);
  const rest = table.split(990);
  expect([offsetsIn(table, 495), offsetsIn(table, 5)]).toEqual([[495], [505, 5]]);
  expect([offsetsIn(rest, 495), offsetsIn(rest, 5)]).toEqual([[995], []]);
});

it("passes its memory on, and a successor that stays small frees it", () => {
  const rest = filledTable().split(990);
  const roomForRows = () => rest.rows.postings.buffer.byteLength / 8;
  rest.shrinkIfSparse();
  expect(roomForRows()).toBe(1_000);
  rest.shrinkIfSparse();
  expect(roomForRows()).toBe(10);
  expect(offsetsIn(rest, 495)).toEqual([995]);
});
