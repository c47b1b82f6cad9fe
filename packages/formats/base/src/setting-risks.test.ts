import { expect, it } from "vitest";
import { settingRisks } from "./setting-risks.ts";

const removing = { name: "remove.done", value: " TRUE" };
const keeping = { name: "remove.done", value: "false" };
const tiered = { name: "remote.storage.enable", value: "true" };

it.each([
  [[tiered], [removing]],
  [[removing], [tiered]],
  [[keeping], [tiered, removing]],
])("warns of tiered storage and removeDone in any order", (settings, changes) => {
  expect(settingRisks(settings, changes)).toEqual([expect.stringContaining("tiered storage and")]);
});

it.each([
  ["one feature alone", [keeping], [removing]],
  ["a feature that is turned off", [tiered, removing], [keeping]],
  ["a change of another setting", [tiered, removing], [{ name: "segment.ms", value: "1" }]],
])("says nothing of %s", (_what, settings, changes) => {
  expect(settingRisks(settings, changes)).toEqual([]);
});
