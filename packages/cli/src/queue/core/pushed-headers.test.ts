import { validateHeaderName, validateHeaderValue } from "node:http";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { pushedHeaders } from "./pushed-headers.ts";

const JOB = { address: "0/1", attempt: 1, priority: 4, token: 7, keyBytes: null, headers: [] };

const decoded = (text: string): Uint8Array =>
  Uint8Array.from(text.match(/%..|./g) ?? [], (part) =>
    part.length === 1 ? part.charCodeAt(0) : Number.parseInt(part.slice(1), 16),
  );

it("any name and any bytes survive HTTP, which folds names and trims values", async () => {
  const name = fc.string({ unit: "binary" });
  const property = fc.property(name, fc.uint8Array(), (key, value) => {
    const headers = pushedHeaders({ ...JOB, keyBytes: value, headers: [{ key, value }] }, "q");
    const [sentName, sentValue] = Object.entries(headers).at(-1)!;
    validateHeaderName(sentName);
    validateHeaderValue(sentName, sentValue);
    expect(decodeURIComponent(sentName.toLowerCase())).toBe(`stratalog-header-${key}`);
    expect(decoded(sentValue.trim())).toEqual(value);
    expect(headers["stratalog-key"]).toBe(sentValue);
  });
  await fc.assert(property, { examples: [["A%", Uint8Array.of(32, 37, 52, 49, 32)]] });
});

it("the values of a repeated name can be told apart", () => {
  const headers = [
    { key: "to", value: Buffer.from("a, b") },
    { key: "cc", value: Buffer.from("a, b") },
    { key: "to", value: Buffer.from("c") },
  ];
  expect(pushedHeaders({ ...JOB, headers }, "q")).toMatchObject({
    "stratalog-header-to": "a%2C b, c",
    "stratalog-header-cc": "a, b",
  });
});

it("only a schedule's job has its name and time, under names that proxies keep", () => {
  const schedule = { scheduleName: "täglich", scheduledAt: new Date("2026-03-29T01:00Z") };
  expect(pushedHeaders({ ...JOB, ...schedule }, "q")).toMatchObject({
    "stratalog-schedule": "t%C3%A4glich",
    "stratalog-scheduled-at": "2026-03-29T01:00:00.000Z",
  });
  expect(Object.keys(pushedHeaders(JOB, "q")).join()).not.toContain("schedule");
});
