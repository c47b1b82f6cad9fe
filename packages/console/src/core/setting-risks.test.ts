import { expect, it } from "vitest";
import { erasesEvents } from "./setting-risks.ts";

const indexed = { name: "index.keys", value: "true" };
const removing = { name: "remove.done", value: "TRUE" };
const keeping = { name: "remove.done", value: "false" };

it.each([
  [[indexed, keeping], removing, true],
  [[removing], indexed, true],
  [[keeping], removing, false],
  [[indexed, removing], keeping, false],
  [[indexed, removing], { name: "retention.ms", value: "true" }, false],
])("tells whether %j loses events by the change %j", (settings, change, expected) => {
  expect(erasesEvents(settings, change)).toBe(expected);
});
