// test/features/projections has the tests with a server.
import { EventEmitter } from "node:events";
import { expect, it, vi } from "vitest";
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

it("names the methods that a pool lacks", () => {
  expect(() => postgresOffsets({ connect() {} })).toThrow("the pool has no on();");
  expect(() => postgresOffsets(undefined)).toThrow("the pool has no connect() and no on();");
});

it("names the methods that a connection lacks, gives it back, and asks for no retry", async () => {
  const release = vi.fn();
  const store = postgresOffsets({ connect: async () => ({ query() {}, release }), on() {} });
  const key = { group: "g", topic: "t", partition: 0 };
  await expect(store.advance(key, vi.fn(), {})).rejects.toMatchObject({
    message: expect.stringContaining("connections have no on() and no off();"),
    retriable: false,
  });
  expect(release).toHaveBeenCalledOnce();
});
