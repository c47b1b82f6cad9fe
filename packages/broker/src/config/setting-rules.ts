import { assert, present } from "@stratalog/base";
import { z } from "zod";
import { brokerSettings, type SettingName } from "./settings.ts";

/**
 * The rule of a setting, derived from the schema so that messages and reference always match it.
 */
export interface SettingRule {
  /** For messages: "an integer from 1 to 65535". */
  readonly allowed: string;
  /** Whether the value is a string, although it may look like a number. */
  readonly isText: boolean;
  /** The words among which the value is chosen; empty for other settings. */
  readonly choices: readonly string[];
  readonly defaultValue: unknown;
  readonly isRequired: boolean;
  readonly meaning: string;
}

function allowedText(json: z.core.JSONSchema.JSONSchema): string {
  if (json.anyOf !== undefined) return json.anyOf.map((one) => allowedText(one)).join(" or ");
  if (json.const !== undefined) return String(json.const);
  if (json.enum !== undefined) return `one of ${json.enum.join(", ")}`;
  if (json.type === "integer") return `an integer from ${json.minimum} to ${json.maximum}`;
  if (json.type === "boolean") return "true or false";
  if (json.type === "array") return present(json.title, "the title of a list setting");
  assert(json.type === "string", () => `no wording for settings of type ${String(json.type)}`);
  return "a string";
}

/** Derives the rule of one setting. */
export function settingRule(key: SettingName): SettingRule {
  const schema = brokerSettings.shape[key];
  const json = z.toJSONSchema(schema);
  return {
    allowed: allowedText(json),
    isText: json.type === "string",
    choices: (json.type === "boolean" ? [true, false] : (json.enum ?? [])).map(String),
    defaultValue: json.default,
    isRequired: !schema.safeParse(undefined).success,
    meaning: schema.description ?? "",
  };
}
