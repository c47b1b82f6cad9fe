import { CodedError, type ErrorCode, nearestName } from "@stratalog/base";
import type { OptionKind } from "./option-kind.ts";

/** One option, for the check and for docs/client-options.md. */
interface OptionRule {
  readonly kind: OptionKind;
  /** Names that other clients use for it. The check refuses them and suggests the right name. */
  readonly otherWords?: readonly string[];
  readonly isRequired?: boolean;
  /** Messages do not show its value. */
  readonly isSecret?: boolean;
  /** For an option whose value is an object: the options inside it. */
  readonly parts?: OptionSet;
}

/** The options of one call. */
export interface OptionSet {
  /** Its name in messages. */
  readonly owner: string;
  readonly code: ErrorCode;
  readonly rules: Readonly<Record<string, OptionRule>>;
  /** Options that other clients take in this call but this client does not: advice, by name. */
  readonly elsewhere?: Readonly<Record<string, string>>;
  /**
   * Options of other clients that get a warning and no refusal, because ignoring them changes no
   * result: with any value, or with the one that asks for what happens anyway.
   */
  readonly harmless?: Readonly<Record<string, "any" | boolean | number>>;
}

/** The options of a call; the compiler checks that every option of the type has a rule. */
export type OptionSetOf<Options> = OptionSet & {
  readonly rules: { readonly [Name in keyof Options]-?: OptionRule };
};

/** Edit distance that counts as a typing error, in a short name and in a longer one. */
const EDITS_MAX = { short: 1, long: 2 };
const SHORT_LENGTH = 5;

/** Options that passed their check. */
export interface CheckedOptions<Options> {
  /** Without null values, and with each value in its accepted form. */
  readonly options: Options;
  /** One for each option that is ignored or was converted. */
  readonly warnings: readonly OptionWarning[];
}

export interface OptionWarning {
  readonly option: string;
  readonly text: string;
}

/**
 * Checks options against their rules, because JavaScript programs have no types. Throws for a
 * missing option, for a value without an evident meaning, and for an unknown name that resembles a
 * known one. Other unknown names are ignored. Null counts as left out.
 */
export function checkOptions<Options>(set: OptionSet, options: Options): CheckedOptions<Options> {
  const { owner, rules } = set;
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    throw refusal(set, `give an object with options, not ${shown(options)}`);
  }
  const warnings: OptionWarning[] = [];
  const given: [string, unknown][] = Object.entries(options);
  const taken = given.map(([name, value]): [string, unknown] => {
    if (value === undefined) return [name, value];
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
    if (rule !== undefined) return [name, takeValue(set, { name, rule, value }, warnings)];
    const advice = isHarmless(set, name, value) ? undefined : adviceFor(set, name, options);
    if (advice !== undefined) throw refusal(set, `there is no option "${name}": ${advice}`);
    warnings.push({ option: name, text: `${owner} has no option "${name}": it is ignored` });
    return [name, value];
  });
  for (const [name, { isRequired, kind }] of Object.entries(rules)) {
    if (isRequired !== true || isGiven(options, name)) continue;
    throw refusal(set, `${name} is missing; it may be ${kind.allowed}`);
  }
  // The given object is kept where possible: a copy would lack the methods of its class.
  const isSame = taken.every(([, value], at) => value !== null && Object.is(value, given[at]?.[1]));
  if (isSame) return { options, warnings };
  // The type stays the same, because only programs without types give other forms.
  const usable = Object.fromEntries(taken.filter(([, value]) => value !== null)) as Options;
  return { options: usable, warnings };
}

/** The accepted form of one option's value; null when it counts as left out. */
function takeValue(
  set: OptionSet,
  { name, rule, value }: { name: string; rule: OptionRule; value: unknown },
  warnings: OptionWarning[],
): unknown {
  const { kind, parts } = rule;
  let taken = value;
  if (value !== null && !kind.accepts(value)) {
    const given = rule.isSecret === true ? `of type ${typeof value}` : shown(value);
    const problem = `${name} is ${given}; it may be ${kind.allowed}`;
    taken = rule.isSecret === true ? undefined : kind.convert?.(value);
    if (taken === undefined || (taken !== null && !kind.accepts(taken))) {
      throw refusal(set, problem);
    }
    const outcome = taken === null ? "left out" : shown(taken);
    warnings.push({ option: name, text: `${set.owner}: ${problem}, and is taken as ${outcome}` });
  }
  if (parts === undefined || typeof taken !== "object" || taken === null) return taken;
  const inner = checkOptions(parts, taken);
  warnings.push(...inner.warnings);
  return inner.options;
}

function refusal({ code, owner }: OptionSet, problem: string): CodedError {
  return new CodedError(code, `${owner}: ${problem}`);
}

function isHarmless({ harmless = {} }: OptionSet, name: string, value: unknown): boolean {
  return Object.hasOwn(harmless, name) && (harmless[name] === "any" || harmless[name] === value);
}

/** What to write instead of an unknown name; undefined when it resembles no known name. */
function adviceFor(set: OptionSet, name: string, options: object): string | undefined {
  const adviceByName = new Map<string, string>();
  for (const [known, { otherWords = [] }] of Object.entries(set.rules)) {
    // An option that is given already is not suggested: the unknown name must mean something else.
    if (isGiven(options, known)) {
      if (otherWords.includes(name)) return undefined;
      continue;
    }
    for (const word of [known, ...otherWords]) adviceByName.set(word, `write "${known}"`);
  }
  for (const [word, advice] of Object.entries(set.elsewhere ?? {})) adviceByName.set(word, advice);
  // Without separators, Kafka's "linger.ms" matches `lingerMs`.
  const plain = name.replaceAll(/[._-]/g, "");
  const editsMax = plain.length < SHORT_LENGTH ? EDITS_MAX.short : EDITS_MAX.long;
  const nearest = nearestName(plain, [...adviceByName.keys()], editsMax);
  return nearest === undefined ? undefined : adviceByName.get(nearest);
}

/** Reads the property, so that getters of a class count. */
function isGiven(options: object, name: string): boolean {
  const value: unknown = Reflect.get(options, name);
  return value !== undefined && value !== null;
}

/** A value as messages show it: short, and without the content of objects, which may be secret. */
function shown(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value.slice(0, 50));
  if (Array.isArray(value)) return "a list";
  return typeof value === "object" && value !== null ? "an object" : String(value).slice(0, 50);
}
