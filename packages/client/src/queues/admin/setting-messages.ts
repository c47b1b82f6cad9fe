// Translates a queue's settings between the SDK's options and the gRPC messages.
import {
  ALTERABLE_QUEUE_SETTINGS,
  FIXED_QUEUE_SETTINGS,
  mapQueueSettings,
  pickQueueSettings,
  QUEUE_SETTINGS,
  type QueueSetting,
} from "@stratalog/base";
import type {
  CreateQueueRequest,
  Input,
  QueueChanges,
  QueueDescription as WireQueue,
} from "@stratalog/protocol";
import { NO_PAST, pastOf } from "../../admin/earlier-settings.ts";
import type { ComparedSetting } from "../../admin/existing-settings.ts";
import type { NewQueue, QueueSettings, QueueSummary } from "../queue-types.ts";

type Option = QueueSetting["option"];

export function fixedSettingsToWire(wanted: NewQueue): Input<CreateQueueRequest> {
  return pickQueueSettings(FIXED_QUEUE_SETTINGS, "wire", ({ option }) => wanted[option] === "key");
}

/**
 * On the wire, zero removes a setting. The check of options drops null, so a setting is removed if
 * it was given and is not among the checked ones.
 */
export function changesToWire(given: QueueSettings, checked: QueueSettings): Input<QueueChanges> {
  return pickQueueSettings(ALTERABLE_QUEUE_SETTINGS, "wire", ({ option, kind, stored }) => {
    const isRemovable = stored === "if-set" && kind !== "flag";
    if (!isRemovable || given[option] === undefined) return checked[option];
    return checked[option] ?? (kind === "rate" ? { max: 0, perMs: 0 } : 0);
  });
}

export function settingsFromWire(queue: WireQueue): Pick<QueueSummary, Option> {
  const settings = mapQueueSettings(QUEUE_SETTINGS, "option", ({ wire, kind, stored }) => {
    const value = queue[wire] ?? undefined;
    if (typeof value === "object") return { max: value.max, perMs: value.perMs };
    if (kind !== "key") return value;
    if (value === true) return "key";
    return stored === "always" ? "none" : undefined;
  });
  // Each value has the kind of its setting.
  return settings as Pick<QueueSummary, Option>;
}

/** The settings that a call names, beside those that the existing queue stores itself. */
export function compareQueueSettings(
  given: QueueSettings,
  checked: NewQueue,
  queue: WireQueue,
): readonly ComparedSetting[] {
  const found = settingsFromWire(queue);
  const changes = changesToWire(given, checked);
  return QUEUE_SETTINGS.flatMap((setting) => {
    const { option: name, ifExists: rule } = setting;
    const isFixed = setting.kind === "key";
    const wanted = isFixed ? checked[name] : changes[setting.wire];
    if (wanted === undefined || setting.stored === "in-topic") return [];
    const advice = isFixed
      ? `create another queue, because ${name} cannot be changed`
      : 'change the queue with alterQueue or "strata queue alter"';
    const texts = { wanted: textOf(setting, wanted), actual: textOf(setting, found[name]) };
    const past = isFixed ? NO_PAST : pastOf(queue.settingHistory, name, found[name] !== undefined);
    const values = past.values.map((value) => value || textOf(setting, undefined));
    return [{ name, rule, ...texts, past: { ...past, values }, advice }];
  });
}

function textOf({ kind, offWord = "none" }: QueueSetting, value: unknown): string {
  if (kind === "flag") return String(value === true);
  if (value === undefined || value === 0) return offWord;
  return typeof value === "string" ? value : JSON.stringify(value);
}
