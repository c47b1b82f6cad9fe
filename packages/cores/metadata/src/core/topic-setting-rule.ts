/** Type of a setting's value, as Kafka's tools show it. */
export type TopicSettingType = "boolean" | "integer" | "long" | "double" | "text" | "list";

interface Rule {
  readonly type: TopicSettingType;
  readonly meaning: string;
  /** Kafka 4 does not describe this setting, so it is shown only on a topic that has it. */
  readonly isUnlisted?: boolean;
  /** Below this feature level the controller refuses the setting, because a broker may ignore it. */
  readonly level?: number;
}

interface NumberRule extends Rule {
  readonly kind: "number";
  readonly type: "integer" | "long" | "double";
  readonly default: number | typeof LONG_MAX;
  readonly min: number;
  /** A "long" with `Number.MAX_SAFE_INTEGER` here takes every 64-bit number above that too. */
  readonly max: number;
  /** Kafka's wider range, which is accepted. The meaning says what a value there does. */
  readonly accepted?: { readonly min: number; readonly max: number };
  /** The value outside the range that means "no limit". */
  readonly unlimited?: number;
}

interface ChoiceRule extends Rule {
  readonly kind: "choice";
  readonly default: string;
  readonly choices: readonly string[];
  /** Why other values, which Kafka allows, would promise something false here. */
  readonly because?: string;
}

/** Partitions, each with a broker whose copying Kafka slows down, or with an offset. */
interface PartitionListRule extends Rule {
  readonly kind: "replicas" | "offsets";
  readonly type: "list";
  readonly default: "";
}

/** A release of Kafka, such as "2.8" or "3.0-IV1". */
interface VersionRule extends Rule {
  readonly kind: "version";
  readonly type: "text";
  readonly default: string;
}

/** Any short text. */
interface TextRule extends Rule {
  readonly kind: "text";
  readonly type: "text";
  readonly default: string;
  /** Default 255. */
  readonly lengthMax?: number;
}

/** What a setting accepts, and its default. */
export type TopicSettingRule = NumberRule | ChoiceRule | PartitionListRule | VersionRule | TextRule;

/** The largest 64-bit number. In Kafka it means "never" or "no limit". */
export const LONG_MAX = "9223372036854775807";

const TEXT_LENGTH_MAX = 255;
const WHOLE = /^[-+]?\d{1,64}$/;
/** Java writes small numbers with an exponent: 0.0001 is "1.0E-4". */
const DOUBLE = /^[-+]?(\d{1,64}(\.\d{0,64})?|\.\d{1,64})(e[-+]?\d{1,3})?$/i;
const VERSION = /^\d{1,3}(\.\d{1,3}){1,3}(-IV\d{1,2})?$/;

/** Why a value breaks the rule of its setting, or undefined when it is valid. */
export function checkSetting(
  name: string,
  rule: TopicSettingRule,
  value: string,
): string | undefined {
  // Kafka ignores blanks around a value, which files of properties often have.
  if (isAllowed(rule, value.trim())) return undefined;
  const why = rule.kind === "choice" && rule.because !== undefined ? `: ${rule.because}` : "";
  return `${name} must be ${allowedValues(rule)}, not "${value}"${why}`;
}

/** The values that a rule accepts, in words. */
export function allowedValues(rule: TopicSettingRule): string {
  switch (rule.kind) {
    case "number": {
      const { min, max } = rule.accepted ?? rule;
      const what = rule.type === "double" ? "a number" : "an integer";
      if (min === Number.MIN_SAFE_INTEGER) return what;
      const range = max === Number.MAX_SAFE_INTEGER ? `${min} up` : `${min} to ${max}`;
      const orUnlimited = rule.unlimited === undefined ? "" : ` or ${rule.unlimited}`;
      return `${what} from ${range}${orUnlimited}`;
    }
    case "choice":
      return `${rule.type === "list" ? "a list of " : ""}${rule.choices.join(" or ")}`;
    case "replicas":
      return "* or a list of partition:broker";
    case "offsets":
      return "a list of partition:offset";
    case "version":
      return "a version of Kafka";
    case "text":
      return `a string of at most ${rule.lengthMax ?? TEXT_LENGTH_MAX} characters`;
  }
}

function isAllowed(rule: TopicSettingRule, value: string): boolean {
  switch (rule.kind) {
    case "number": {
      const parsed = parseNumber(rule, value);
      const { min, max } = rule.accepted ?? rule;
      return parsed === rule.unlimited || (parsed >= min && parsed <= max);
    }
    case "choice": {
      const given = rule.type === "boolean" ? value.toLowerCase() : value;
      const items = rule.type === "list" ? itemsOf(given) : [given];
      return items.every((item) => rule.choices.includes(item));
    }
    case "replicas":
      return value === "*" || itemsOf(value).every((item) => /^(\d+:\d+)?$/.test(item));
    case "offsets":
      return itemsOf(value).every((item) => /^\d+:\d+$/.test(item));
    case "version":
      return VERSION.test(value);
    case "text":
      return value.length <= (rule.lengthMax ?? TEXT_LENGTH_MAX);
  }
}

/** NaN for what is no such number. A 64-bit number beyond the safe integers becomes the nearest. */
function parseNumber({ type }: NumberRule, value: string): number {
  if (type === "double") return DOUBLE.test(value) ? Number(value) : Number.NaN;
  if (!WHOLE.test(value) || BigInt.asIntN(64, BigInt(value)) !== BigInt(value)) return Number.NaN;
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(value), Number.MAX_SAFE_INTEGER));
}

function itemsOf(list: string): readonly string[] {
  return list === "" ? [] : list.split(",").map((item) => item.trim());
}
