import { ModelCluster } from "@stratalog/metadata/testing";
import { expect, it } from "vitest";
import { ArchiveDefault } from "./archive-default.ts";

/** A cluster with one topic from before its store. `stored` is the default in its metadata. */
function defaultOf(stored: boolean, isDefault: boolean | undefined) {
  const model = new ModelCluster([undefined]);
  model.createTopic("older", 1);
  model.run({ type: "change-archive", isConfigured: true, isDefault: stored });
  return new ArchiveDefault({ view: model, calls: { handle: () => {} } }, { isDefault });
}

it.each([
  { stored: false, setting: undefined, hasDueTopics: false, isUndecided: true },
  { stored: false, setting: false, hasDueTopics: false, isUndecided: false },
  { stored: false, setting: true, hasDueTopics: true, isUndecided: false },
  { stored: true, setting: undefined, hasDueTopics: true, isUndecided: false },
  { stored: true, setting: true, hasDueTopics: false, isUndecided: false },
])("with $stored stored and $setting set, an older topic is due: $hasDueTopics", (row) => {
  const { hasDueTopics, isUndecided, change } = defaultOf(row.stored, row.setting);
  expect(row).toMatchObject({ hasDueTopics, isUndecided });
  expect(change).toBeUndefined();
});

it("a topic that an earlier release's default left out is named", () => {
  expect(defaultOf(true, true).warnings).toEqual([expect.stringContaining("no backup of older")]);
  expect(defaultOf(false, false).warnings).toEqual([]);
});
