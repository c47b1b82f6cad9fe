import { PersistentMap } from "@stratalog/base";
import { expect, it } from "vitest";
import { emptyImage, type MetadataImage } from "../image.ts";
import { replayMetadata } from "../replay.ts";
import { recordsOf } from "../snapshot.ts";
import type { StoredSettings } from "../stored-settings.ts";
import { handleAlterSettings, SETTING_OWNERS_MAX } from "./alter-settings.ts";

const SESSION = "consumer.session.timeout.ms";
const INTERVAL = "consumer.heartbeat.interval.ms";
const EMPTY = emptyImage();

function alter(image: MetadataImage, set: StoredSettings, reset: string[] = [], name = "shop") {
  return handleAlterSettings(image, { owner: "group", name, set, reset });
}

function altered(...change: Parameters<typeof alter>): MetadataImage {
  const result = alter(...change);
  if (!result.ok) throw new Error(result.message);
  return result.records.reduce(replayMetadata, change[0]);
}

it("settings add up, survive a snapshot, and leave nothing when they are reset", () => {
  const image = altered(altered(EMPTY, { [SESSION]: "9000" }), { [INTERVAL]: "500" });
  const restored = recordsOf(image).reduce(replayMetadata, emptyImage());
  expect(restored.settings.group.get("shop")).toEqual({ [SESSION]: "9000", [INTERVAL]: "500" });
  expect(altered(image, {}, [SESSION, INTERVAL]).settings.group.size).toBe(0);
});

it.each([
  [SESSION, "5"],
  [SESSION, ""],
  ["toString", "1"],
  ["retention.ms", "1"],
])("%s=%s is refused", (name, value) => {
  expect(alter(EMPTY, { [name]: value })).toMatchObject({ code: "INVALID_CONFIG" });
});

it("the number of groups with settings is bounded, and those can still be changed", () => {
  const names = Array.from({ length: SETTING_OWNERS_MAX }, (_, at) => `group-${at}`);
  const group = PersistentMap.of(names.map((name) => [name, { [SESSION]: "9000" }] as const));
  const full = { ...EMPTY, settings: { ...EMPTY.settings, group } };
  expect(alter(full, { [SESSION]: "8000" })).toMatchObject({ code: "INVALID_REQUEST" });
  expect(alter(full, { [SESSION]: "8000" }, [], "group-1").ok).toBe(true);
});
