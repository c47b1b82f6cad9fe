import { expect, it } from "vitest";
import { isLossChosen } from "./first-records.ts";

it.each([
  ["retention.ms", "604800000", "topic", true],
  ["retention.bytes", "1024", "topic", true],
  ["remove.done", " True", "topic", true],
  ["remove.done", "false", "topic", false],
  ["retention.ms", "604800000", "default", false],
  ["retention.ms", "-1", "topic", false],
  ["retention.ms", "9223372036854775807", "topic", false],
  ["local.retention.ms", "1000", "topic", false],
  ["accepted.start.offsets", "0:2,1:7", "topic", true],
  ["accepted.start.offsets", "1:6,11:7", "topic", false],
])("tells whether %s=%s from the %s chooses a start at 1:7", (name, value, source, isChosen) => {
  expect(isLossChosen([{ name, value, source }], { partition: 1, earliest: 7 })).toBe(isChosen);
});
