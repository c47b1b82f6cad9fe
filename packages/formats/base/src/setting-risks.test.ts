import { expect, it } from "vitest";
import { settingRisks } from "./setting-risks.ts";

const indexed = { name: "index.keys", value: "true" };
const removing = { name: "remove.done", value: " TRUE" };
const keeping = { name: "remove.done", value: "false" };
const compacted = { name: "cleanup.policy", value: "delete,compact" };
const tiered = { name: "remote.storage.enable", value: "true" };
const expiring = { name: "retention.ms", value: "604800000" };

it.each([
  ["a key index and removeDone", indexed, removing],
  ["a key index and compaction", indexed, compacted],
  ["a key index and a retention (retention.ms", indexed, expiring],
  [
    "a key index and a retention (retention.bytes",
    indexed,
    { ...expiring, name: "retention.bytes" },
  ],
  ["tiered storage and removeDone", tiered, removing],
])("warns of %s in either order", (pair, one, other) => {
  expect(settingRisks([one], [other])).toEqual([expect.stringContaining(pair)]);
  expect(settingRisks([other], [one])).toEqual([expect.stringContaining(pair)]);
});

it("warns of each pair that a change completes", () => {
  expect(settingRisks([keeping], [indexed, tiered, removing])).toHaveLength(2);
});

it.each([
  ["one feature alone", [keeping], [removing]],
  ["a feature that is turned off", [indexed, removing], [keeping]],
  ["a change of another setting", [indexed, removing], [{ name: "segment.ms", value: "1" }]],
  ["a retention that is asked for with the index", [], [indexed, expiring]],
  ["a retention that is turned off", [indexed, expiring], [{ ...expiring, value: "-1" }]],
  ["a retention that does not apply", [expiring], [indexed, { ...compacted, value: "compact" }]],
  ["a key-value table", [], [indexed, compacted]],
])("says nothing of %s", (_what, settings, changes) => {
  expect(settingRisks(settings, changes)).toEqual([]);
});
