import { expect, it } from "vitest";
import { snapshotFate } from "./snapshot-fate.ts";

const HEADER = {
  topicId: "now",
  origin: "cluster/now",
  foldVersion: 1,
  positions: new Map([5, 7, 0].entries()),
  isInherited: false,
};
const VIEW = {
  topic: { topicId: "now", origin: "cluster/now", formerTopicIds: ["second", "first"] },
  foldVersion: 1,
  hasTwin: false,
  states: "exact",
};
const of = (topicId) => ({ topicId, origin: `cluster/${topicId}` });

// The three fates are for a whole topic, one without its first records, and that with acceptSnapshot.
// biome-ignore format: one row for each case
it.each([
  ["that fits", {}, {}, "resume resume resume"],
  ["without an origin", { origin: undefined }, {}, "resume resume resume"],
  ["with no record of an unread partition", {}, { partitions: [0, 1] }, "resume resume resume"],
  ["of another version", { foldVersion: 2 }, {}, "rebuild rebuild rebuild"],
  ["of a topic that was created again", of("other"), {}, "rebuild rebuild rebuild"],
  ["of a restored topic and another version", of("first"), { foldVersion: 2 }, "rebuild rebuild rebuild"],
  ["that a serde has changed", {}, { states: "changed-by-serde" }, "rebuild refuse resume", "changed-by-serde"],
  ["that has lost its links", {}, { states: "lost-links" }, "rebuild refuse resume", "lost-links"],
  ["that was inherited", { isInherited: true }, {}, "rebuild resume resume"],
  ["of a restored cluster", { origin: "lost/now" }, {}, "rebuild refuse resume", "restored"],
  ["of a restored topic", of("second"), {}, "rebuild refuse resume", "restored"],
  ["of a topic that was restored twice", of("first"), {}, "rebuild refuse resume", "restored"],
  ["of a restored topic, without an origin", { topicId: "first", origin: undefined }, {}, "rebuild refuse resume", "restored"],
  ["of a restored topic, and changed", of("first"), { states: "changed-by-serde" }, "rebuild refuse resume", "restored"],
  ["of more partitions", {}, { partitions: [0] }, "rebuild refuse resume", "other-partitions"],
  ["of another build", {}, { isForeign: true }, "replace resume resume"],
  ["that an open closure of the same code uses", {}, { hasTwin: true }, "rebuild resume resume"],
])("decides the fate of a snapshot %s", (_name, header, view, ...[actions, mismatch]) => {
  const fate = (start, isAccepted) =>
    snapshotFate({ ...VIEW, ...view, header: { ...HEADER, ...header }, start, isAccepted });
  expect([fate("kept", false), fate("lost", false), fate("lost", true)]).toEqual(
    actions.split(" ").map((action) => ({ action, mismatch })),
  );
  expect(fate("kept", true)).toEqual(fate("kept", false));
  expect(fate("expired", true)).toEqual(fate("lost", true));
  const isUnloadable = mismatch === "changed-by-serde" || mismatch === "lost-links";
  expect(fate("expired", false)).toEqual(fate(isUnloadable ? "kept" : "lost", false));
});
