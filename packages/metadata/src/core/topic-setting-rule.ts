/** Type of a setting's value, as Kafka's tools show it. */
export type TopicSettingType = "boolean" | "integer" | "long" | "double" | "text" | "list";

interface Rule {
  readonly type: TopicSettingType;
  readonly meaning: string;
}

interface NumberRule extends Rule {
  readonly kind: "number";
  readonly type: "integer" | "long" | "double";
  readonly default: number | typeof LONG_MAX;
  readonly min: number;
  readonly max: number;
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

/** The replicas whose copying Kafka slows down. */
interface ReplicaListRule extends Rule {
  readonly kind: "replicas";
  readonly type: "list";
  readonly default: "";
}

/** What a setting accepts, and its default. */
export type TopicSettingRule = NumberRule | ChoiceRule | ReplicaListRule;

/** The largest 64-bit number. In Kafka it means "never" or "no limit". */
export const LONG_MAX = "9223372036854775807";

/** Java writes small numbers with an exponent: 0.0001 is "1.0E-4". */
const DOUBLE = /^-?(\d{1,16}(\.\d{0,20})?|\.\d{1,20})(e-?\d{1,3})?$/i;

/** Why a value breaks the rule of its setting, or undefined when it is valid. */
export function checkSetting(
  name: string,
  rule: TopicSettingRule,
  value: string,
): string | undefined {
  switch (rule.kind) {
    case "number":
      return checkNumber(name, rule, value);
    case "choice":
      return checkChoice(name, rule, value);
    case "replicas":
      if (/^(\*|\d+:\d+(,\d+:\d+)*)?$/.test(value)) return undefined;
      return `${name} must be * or a list of partition:broker, not "${value}"`;
  }
}

function checkNumber(name: string, rule: NumberRule, value: string): string | undefined {
  if (rule.type === "long" && value === LONG_MAX) return undefined;
  const form = rule.type === "double" ? DOUBLE : /^-?\d{1,16}$/;
  const parsed = form.test(value) ? Number(value) : Number.NaN;
  if (parsed === rule.unlimited || (parsed >= rule.min && parsed <= rule.max)) return undefined;
  const what = rule.type === "double" ? "a number" : "a whole number";
  const orUnlimited = rule.unlimited === undefined ? "" : ` or ${rule.unlimited}`;
  return `${name} must be ${what} from ${rule.min} to ${rule.max}${orUnlimited}, not "${value}"`;
}

function checkChoice(name: string, rule: ChoiceRule, value: string): string | undefined {
  const given = rule.type === "boolean" ? value.toLowerCase() : value;
  const items = rule.type === "list" ? given.split(",").map((item) => item.trim()) : [given];
  if (items.every((item) => rule.choices.includes(item))) return undefined;
  const why = rule.because === undefined ? "" : `: ${rule.because}`;
  return `${name} must be ${rule.choices.join(" or ")}, not "${value}"${why}`;
}
