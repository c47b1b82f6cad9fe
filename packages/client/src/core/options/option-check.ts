import { CodedError, type ErrorCode, nearestName } from "@stratalog/base";
import { isDryRunName, turnsDryRunOff } from "./dry-run.ts";
import type { OptionKind } from "./option-kind.ts";
import { plainName } from "./plain-name.ts";

/** One option, for the check and for docs/reference/client-options.md. */
export interface OptionRule {
  readonly kind: OptionKind;
  /**
   * Names that other clients use for it. The check refuses them and suggests the right name; for a
   * new option, and in a lenient set, it warns instead. Do not add to the list of an option that
   * 0.3.0 checked, which would turn a warning into an error: use `hints`. Do not remove from it
   * either: a name that has become an option can stay, because rules are looked up first.
   */
  readonly otherWords?: readonly string[];
  /**
   * The option was added after 0.3.0. Released programs may pass names that resemble it, so such a
   * name gets a warning that suggests the option, and no refusal. A value of the wrong kind is
   * refused, also in a lenient set; the kind's `convert` can return null to ignore it instead.
   */
  readonly isNew?: boolean;
  /**
   * The option limits what the call changes, so that a misspelt name would change more. Such a name
   * is refused in a lenient set too.
   */
  readonly limitsChange?: boolean;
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
  /**
   * No release up to 0.3.0 checked this argument, so whatever worked must go on working. Unknown
   * names get a warning with a suggestion. An argument that is no object, such as the index that
   * `Array.map` passes, counts as empty. A value of the wrong kind is converted if its meaning is
   * evident, and otherwise passed on as it is. Each of these gets a warning. Only `refused`, a dry
   * run, a missing required option and a bad value of a new option are refused.
   */
  readonly isLenient?: boolean;
  /**
   * The call stores or deletes something and has no dry run. `dryRun` and `validateOnly` are refused
   * in every spelling, unless their value is false. A call that has one spreads `DRY_RUN_RULES`
   * into its rules instead. A string is advice for the refusal.
   */
  readonly refusesDryRun?: boolean | string;
  /**
   * Names that are refused because ignoring them would change what is stored or deleted: advice, by
   * name. Case and separators do not matter, but names that only resemble them are not refused. The
   * values null, false and "any" ask for nothing, and pass.
   */
  readonly refused?: Readonly<Record<string, string>>;
  /** Advice, by name, for the warning about an unknown name. It never causes a refusal. */
  readonly hints?: Readonly<Record<string, string>>;
  /**
   * Options that other clients take in this call but this client does not: advice, by name. They
   * and the names that resemble them are refused, so new entries belong in `hints` or `refused`.
   */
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
const ASKS_FOR_NOTHING: readonly unknown[] = [null, false, "any"];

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
 * known one or must not be ignored. Other unknown names get a warning. Null counts as left out.
 * `isNew` and `isLenient` turn refusals into warnings where released programs need that.
 */
export function checkOptions<Options>(set: OptionSet, options: Options): CheckedOptions<Options> {
  const { rules } = set;
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    if (set.isLenient === true) return withoutOptions(set, options);
    throw refusal(set, `expected an options object, but got ${shown(options)}`);
  }
  if (set.isLenient === true && isSignal(options)) return withoutOptions(set, options);
  const warnings: OptionWarning[] = [];
  const given: [string, unknown][] = Object.entries(options);
  const taken = given.map(([name, value]): [string, unknown] => {
    if (value === undefined) return [name, value];
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
    if (rule !== undefined) return [name, takeValue(set, { name, rule, value }, warnings)];
    const text = judgeUnknown(set, name, value, options);
    if (text !== undefined) warnings.push({ option: name, text });
    return [name, value];
  });
  for (const [name, { isRequired, kind }] of Object.entries(rules)) {
    if (isRequired !== true || isGiven(options, name)) continue;
    throw refusal(set, `${name} is missing; it must be ${kind.allowed}`);
  }
  // The given object is kept where possible: a copy would lack the methods of its class.
  const isSame = taken.every(([, value], at) => value !== null && Object.is(value, given[at]?.[1]));
  if (isSame) return { options, warnings };
  // The type stays the same, because only programs without types give other forms.
  const usable = Object.fromEntries(taken.filter(([, value]) => value !== null)) as Options;
  return { options: usable, warnings };
}

/**
 * Whether `checkOptions` would return the options as they are, without a warning. It allocates
 * nothing, so calls that run for each record can afford it. False only means that it cannot tell.
 */
export function needsNoCheck({ rules }: OptionSet, options: unknown): boolean {
  if (typeof options !== "object" || options === null || Array.isArray(options)) return false;
  for (const name in options) {
    const value: unknown = Reflect.get(options, name);
    if (value === undefined) continue;
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
    if (rule === undefined || rule.parts !== undefined) return false;
    if (value === null || !rule.kind.accepts(value)) return false;
  }
  for (const name in rules) {
    if (rules[name]?.isRequired === true && !isGiven(options, name)) return false;
  }
  return true;
}

/** The result for an argument of a lenient set that holds no options. */
function withoutOptions<Options>(set: OptionSet, given: unknown): CheckedOptions<Options> {
  const { options } = checkOptions(set, {} as Options);
  if (given === undefined || given === null) return { options, warnings: [] };
  // The text names the type and not the value, so that a loop over a list warns only once.
  const type = Array.isArray(given) ? "list" : typeof given;
  const problem = isSignal(given)
    ? "an AbortSignal: it is ignored; write { signal }"
    : `a ${type}: it is ignored`;
  const text = `${set.owner} takes an object with options, not ${problem}`;
  return { options, warnings: [{ option: "options", text }] };
}

function isSignal(value: unknown): boolean {
  return typeof value === "object" && value !== null && "throwIfAborted" in value;
}

/** The warning about an unknown name, if it needs one. Throws if the name is refused. */
function judgeUnknown(
  set: OptionSet,
  name: string,
  value: unknown,
  options: object,
): string | undefined {
  const refuse = (advice: string): CodedError =>
    refusal(set, `there is no option "${name}": ${advice}`);
  const plain = plainName(name);
  const hasDryRun = Object.hasOwn(set.rules, "dryRun");
  // A misspelt dry run must not make the change, but what 0.3.0 warned of stays a warning.
  const editsMax = set.isLenient === true && value === true ? EDITS_MAX.long : 0;
  if ((hasDryRun || Boolean(set.refusesDryRun)) && isDryRunName(plain, editsMax)) {
    if (turnsDryRunOff(value)) return undefined;
    if (hasDryRun) throw refuse('write "dryRun"');
    const advice = typeof set.refusesDryRun === "string" ? `; ${set.refusesDryRun}` : "";
    throw refuse(`this call has no dry run, so nothing was done${advice}`);
  }
  const ignored = `${set.owner} has no option "${name}": it is ignored`;
  if (isHarmless(set, name, value)) return ignored;
  const refused = Object.entries(set.refused ?? {}).find(([word]) => plainName(word) === plain);
  if (refused !== undefined && !ASKS_FOR_NOTHING.includes(value)) throw refuse(refused[1]);
  const isStrict = set.isLenient !== true;
  const strictRules = Object.entries(set.rules).filter(([, rule]) =>
    isStrict ? rule.isNew !== true : rule.limitsChange === true,
  );
  const correction = adviceFor(name, options, strictRules, isStrict ? set.elsewhere : {});
  if (correction !== undefined) throw refuse(correction);
  const others = { ...set.refused, ...set.elsewhere, ...set.hints };
  const hint = adviceFor(name, options, Object.entries(set.rules), others);
  // "form" is two edits away from "from", which is too far for a short name.
  const swapped = Object.keys(set.rules).find((known) => hasSameLetters(plainName(known), plain));
  const advice = hint ?? (swapped === undefined ? undefined : `write "${swapped}"`);
  return advice === undefined ? ignored : `${ignored}; ${advice}`;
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
    const problem = `${name} is ${given}; it must be ${kind.allowed}`;
    taken = rule.isSecret === true ? undefined : kind.convert?.(value);
    if (taken === undefined || (taken !== null && !kind.accepts(taken))) {
      if (set.isLenient !== true || rule.isNew === true) throw refusal(set, problem);
      warnings.push({ option: name, text: `${set.owner}: ${problem}` });
      return value;
    }
    const outcome = taken === null ? "unset" : shown(taken);
    warnings.push({
      option: name,
      text: `${set.owner}: ${problem}, so it is treated as ${outcome}`,
    });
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
function adviceFor(
  name: string,
  options: object,
  rules: readonly (readonly [string, OptionRule])[],
  others: Readonly<Record<string, string>> = {},
): string | undefined {
  const adviceByName = new Map<string, string>();
  for (const [known, { otherWords = [] }] of rules) {
    // An option that is given already is not suggested: the unknown name must mean something else.
    if (isGiven(options, known)) {
      if (otherWords.includes(name)) return undefined;
      continue;
    }
    for (const word of [known, ...otherWords]) adviceByName.set(word, `write "${known}"`);
  }
  for (const [word, advice] of Object.entries(others)) adviceByName.set(word, advice);
  const plain = plainName(name);
  const editsMax = plain.length < SHORT_LENGTH ? EDITS_MAX.short : EDITS_MAX.long;
  const nearest = nearestName(plain, [...adviceByName.keys()], editsMax);
  return nearest === undefined ? undefined : adviceByName.get(nearest);
}

function hasSameLetters(a: string, b: string): boolean {
  return a.split("").sort().join("") === b.split("").sort().join("");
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
