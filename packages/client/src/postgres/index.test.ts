// test/features/projections has the tests with a server.
import { EventEmitter } from "node:events";
import { expect, it } from "vitest";
import { postgresOffsets } from "./index.ts";

const newPool = () => Object.assign(new EventEmitter(), { connect() {} });

it("adds one error listener to a pool, however many stores use it", () => {
  const pool = newPool();
  for (const table of [undefined, "app.offsets", '"My App".offsets'])
    postgresOffsets(pool, { table });
  expect(pool.listenerCount("error")).toBe(1);
});

it("refuses what is no pool, no table name or no option", () => {
  expect(() => postgresOffsets("postgres://127.0.0.1/app")).toThrow("pass a Pool");
  expect(() => postgresOffsets(newPool(), { table: "my-offsets" })).toThrow("must be a name");
  expect(() => postgresOffsets(newPool(), { schema: "app" })).toThrow("only option");
});
