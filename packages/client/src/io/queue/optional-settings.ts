// The settings that a queue need not have: unique keys and limits. They need feature level 4.
import type { Input, QueueChanges, QueueDescription as WireQueue } from "@stratalog/protocol";
import type { ComparedSetting } from "../admin/setting-warnings.ts";
import type { NewQueue, QueueSettings, QueueSummary } from "./queue-types.ts";

const NAMES = ["unique", "rate", "maxRunning", "keepDeadMs"] as const;
type Name = (typeof NAMES)[number];
type OptionalSettings = Pick<NewQueue, Name>;

/** The first of these settings that is turned on, as an error message names it. */
export function firstOptionalSetting(settings: OptionalSettings): string | undefined {
  const name = NAMES.find((each) => textOf(settings[each]) !== "none");
  return name && `the queue setting ${name}`;
}

/**
 * The changes of limits on the wire, where zero removes one. The check of options drops null, so a
 * limit is removed if it was given and is not among the checked ones.
 */
export function limitChanges(given: QueueSettings, checked: QueueSettings): Input<QueueChanges> {
  return {
    ...(given.rate !== undefined && { rate: checked.rate ?? { max: 0, perMs: 0 } }),
    ...(given.maxRunning !== undefined && { maxRunning: checked.maxRunning ?? 0 }),
    ...(given.keepDeadMs !== undefined && { keepDeadMs: checked.keepDeadMs ?? 0 }),
  };
}

/** The settings that a queue of the wire has. */
export function optionalSettingsOf(queue: WireQueue): Pick<QueueSummary, Name> {
  const { uniqueByKey, rate, maxRunning, keepDeadMs } = queue;
  return {
    ...(uniqueByKey && { unique: "key" }),
    ...(rate && { rate: { max: rate.max, perMs: rate.perMs } }),
    ...(maxRunning !== undefined && { maxRunning }),
    ...(keepDeadMs !== undefined && { keepDeadMs }),
  };
}

/** The settings that were asked for, beside those of the existing queue. */
export function compareOptionalSettings(
  wanted: OptionalSettings,
  found: QueueSummary,
): readonly ComparedSetting[] {
  const asked = NAMES.filter((name) => wanted[name] !== undefined);
  return asked.map((name) => [name, textOf(wanted[name]), textOf(found[name])]);
}

function textOf(value: OptionalSettings[Name]): string {
  if (value === undefined || value === null) return "none";
  return typeof value === "object" ? `${value.max} per ${value.perMs} ms` : String(value);
}
