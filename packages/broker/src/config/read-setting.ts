import { measureOf, parseAmount, unitAdvice } from "@stratalog/base";
import { mayHoldKeys } from "./archive-settings.ts";
import { environmentName, type GivenValue } from "./config-sources.ts";
import { settingRule } from "./setting-rules.ts";
import { brokerSettings, type SettingName } from "./settings.ts";

/** A value that the setting's schema takes, or the reason why there is none. */
export type SettingReading =
  { readonly value: unknown; readonly warning?: string } | { readonly problem: string };

/** What a shell, Docker, Kubernetes, Windows or a template would have replaced. */
const UNEXPANDED = /\$[{(A-Za-z_]|%[A-Za-z_]\w{2,}%|\{\{|^~/;

/** Reads the value of one setting as its author meant it. `exists` looks for a file or folder. */
export function readSetting(
  key: SettingName,
  given: GivenValue | undefined,
  exists: (path: string) => boolean,
): SettingReading {
  const value = given === undefined ? undefined : meantValue(key, given);
  const isValid = brokerSettings.shape[key].safeParse(value).success;
  if (given === undefined) {
    return isValid
      ? { value }
      : { problem: `${key} is missing; it must be ${settingRule(key).allowed}` };
  }
  const shown = mayHoldKeys(key) ? "set" : JSON.stringify(value).slice(0, 80);
  const subject = `${key} is ${shown} (${given.origin})`;
  const holdsVariable = typeof value === "string" && UNEXPANDED.test(value);
  const advice = `variables and ~ are not expanded: write the value out, or give it as ${environmentName(key)}`;
  if (!isValid) {
    const units = typeof value === "string" ? unitAdvice(measureOf(key), value) : "";
    const rule = `${subject}; it must be ${settingRule(key).allowed}${units}`;
    return { problem: holdsVariable ? `${rule}; ${advice}` : rule };
  }
  const isPath = /\.(?:dir|file)$/.test(key);
  // An earlier release read `data.dir: 01` as the folder 1, which may hold the records.
  const asNumber = typeof given.value === "number" ? String(given.value) : undefined;
  if (isPath && asNumber !== undefined && asNumber !== value && exists(asNumber)) {
    const warning = `${subject}, but "${asNumber}" exists and stays in use: write the name in quotes`;
    return { value: asNumber, warning };
  }
  if (!holdsVariable) return { value };
  if (!isPath) return { value, warning: `${subject} and is used literally; ${advice}` };
  if (!exists(throughLastVariable(value))) return { problem: `${subject}; ${advice}` };
  return {
    value,
    warning: `${subject}, and an existing path with exactly this name stays in use; ${advice}`,
  };
}

/**
 * Interprets a given value by its setting's type. A string stays as written even if it looks like a
 * number, a choice ignores case, and a number may have a unit.
 */
function meantValue(key: SettingName, { value, written }: GivenValue): unknown {
  if (value === null) return value;
  const { isText, choices } = settingRule(key);
  const meant = isText ? (written ?? value) : value;
  if (typeof meant !== "string") return meant;
  const choice = choices.find((each) => each.toLowerCase() === meant.toLowerCase());
  return choice ?? parseAmount(measureOf(key), meant) ?? meant;
}

/** The path without the folders below the last name that looks like a variable. */
function throughLastVariable(path: string): string {
  const names = path.split(/(?=[/\\])/);
  return names.slice(0, names.findLastIndex((name) => UNEXPANDED.test(name)) + 1).join("");
}
