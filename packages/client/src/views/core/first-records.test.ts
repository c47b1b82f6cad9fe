import { expect, it } from "vitest";
import { hasOwnRetention } from "./first-records.ts";

it.each([
  ["retention.ms", "604800000", "topic", true],
  ["retention.bytes", "1024", "topic", true],
  ["remove.done", " True", "topic", true],
  ["remove.done", "false", "topic", false],
  ["retention.ms", "604800000", "default", false],
  ["retention.ms", "-1", "topic", false],
  ["retention.ms", "9223372036854775807", "topic", false],
  ["local.retention.ms", "1000", "topic", false],
])("tells whether %s=%s from the %s is a topic's own retention", (name, value, source, isOwn) => {
  expect(hasOwnRetention([{ name, value, source }])).toBe(isOwn);
});
