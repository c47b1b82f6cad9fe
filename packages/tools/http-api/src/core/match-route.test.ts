import { expect, it } from "vitest";
import { parametersOf, routeOf } from "./match-route.ts";

const read = (query: string) => parametersOf("readRecords", "/v1/topics/t/records", query);

it("tells a batch of jobs from a job by the method", () => {
  expect(routeOf("POST", "/v1/queues/q/jobs/batch")).toBe("addJobs");
  expect(routeOf("GET", "/v1/queues/q/jobs/0.17")).toBe("getJob");
  expect(() => routeOf("DELETE", "/v1/queues/q/jobs/0.17")).toThrow("only GET");
  expect(() => routeOf("GET", "/v1/openapiXjson")).toThrow("no route");
});

it("decodes a query as forms encode it", () => {
  const key = "a+b c/../é\n&=";
  expect(read(`${new URLSearchParams({ key, max: "7" })}`)).toEqual({ topic: "t", key, max: 7 });
});

it("lets a health check have any query", () => {
  expect(parametersOf("health", "/healthz", "t=1&t=%ff")).toEqual({});
});

it.each([
  ["key=%ff", "not percent-encoded UTF-8"],
  ["key=", "must not be empty"],
  ["key=a&key=b", "twice"],
  ["topic=other", 'unknown parameter "topic"'],
  ["__proto__=1", "unknown parameter"],
  ["waitms=5", "did you mean waitMs?"],
  ["max=", "an integer from 1 to 10000"],
  ["max=1e2", "an integer"],
  ["from=2026-01-01T00:00:00", "with a zone"],
])("refuses %s", (query, message) => {
  expect(() => read(query)).toThrow(message);
});
