import { accept, type Done, refuse, shape, type Shaped } from "@stratalog/base";
import { textMapShape } from "../fields.ts";
import type { MetadataImage } from "../image.ts";
import { queuesNamed } from "../placed-queue.ts";
import type { MetadataRecord } from "../records.ts";
import { queueNumbersOf } from "../share-group-settings.ts";
import { checkStoredSettings, SETTING_OWNERS } from "../stored-settings.ts";
import { queuesRecord } from "./change-queue.ts";
import type { CommandResult } from "./command-result.ts";

/** Bounds the image: as in Kafka, the settings of a group outlast the group. */
export const SETTING_OWNERS_MAX = 10_000;

/** Sets some settings of a group or broker, and resets others to their defaults. */
export const alterSettingsShape = shape.object({
  owner: shape.oneOf(SETTING_OWNERS),
  /** A group's name, a broker's id, or `ALL_BROKERS`. */
  name: shape.text,
  set: textMapShape,
  /** Names that are not set are ignored. */
  reset: shape.list(shape.text),
});
type AlterSettings = Shaped<typeof alterSettingsShape>;

/** Writes all settings that the group or broker has afterwards, and a group's queues with them. */
export function handleAlterSettings(
  image: MetadataImage,
  { owner, name, set, reset }: AlterSettings,
): CommandResult<Done> {
  const problem = checkStoredSettings(owner, set);
  if (problem !== undefined) return refuse("INVALID_CONFIG", problem);
  const ofQueues = owner === "group" ? queueRecords(image, { name, set, reset }) : [];
  const before = image.settings[owner].get(name);
  if (before === undefined) {
    if (Object.keys(set).length === 0) return accept(ofQueues, {});
    if (image.settings[owner].size >= SETTING_OWNERS_MAX) {
      const message = `${SETTING_OWNERS_MAX} ${owner}s have settings already: reset those of some`;
      return refuse("INVALID_REQUEST", message);
    }
  }
  const kept = Object.entries(before ?? {}).filter(([setting]) => !reset.includes(setting));
  const settings = { ...Object.fromEntries(kept), ...set };
  return accept([{ type: "settings-changed", owner, name, settings }, ...ofQueues], {});
}

function queueRecords(
  image: MetadataImage,
  { name, set, reset }: Omit<AlterSettings, "owner">,
): readonly MetadataRecord[] {
  const numbers = queueNumbersOf(set, reset);
  if (Object.keys(numbers).length === 0) return [];
  return queuesNamed(image, name).map(({ topic, queue }) => {
    const queues = topic.queues?.map((each) => (each === queue ? { ...queue, ...numbers } : each));
    return queuesRecord(topic, queues ?? []);
  });
}
