import { CodedError, type ErrorCode } from "@stratalog/base";
import { builtInClassOf } from "../serdes/json-form.ts";
import { isDryRunName, turnsDryRunOff } from "./dry-run.ts";
import { isGiven, judgeName, type Mistakes } from "./mistakes.ts";
import type { OptionKind } from "./option-kind.ts";
import { plainName } from "./plain-name.ts";

/** One option, for the check and for docs/reference/client-options.md. */
export interface OptionRule {
  readonly kind: OptionKind;
  readonly isRequired?: boolean;
  /** Messages do not show its value. */
  readonly isSecret?: boolean;
  /** For an option whose value is an object: the options inside it. */
  readonly parts?: OptionSet;
  /** Advice for a wrong value, or for the wrong element of a list. */
  readonly adviceFor?: (wrong: unknown) => string | undefined;
}

/** The options of one call. */
export interface OptionSet {
  /** Its name in messages. */
  readonly owner: string;
  readonly code: ErrorCode;
  /** A rule decides only about its own name, so adding one never gets another name refused. */
  readonly rules: Readonly<Record<string, OptionRule>>;
  /** Advice and severity for names without a rule. A name that matches no entry gets a warning. */
  readonly mistakes?: Mistakes;
  /**
   * The argument may be left out. One that is no object, such as the index that `Array.map` passes,
   * counts as empty, with a warning.
   */
  readonly isOptional?: boolean;
  /**
   * The call stores or deletes something and has no dry run. `dryRun` and `validateOnly` are refused
   * in every spelling, unless their value is false. A call that has one spreads `DRY_RUN_RULES`
   * into its rules instead. A string is advice for the refusal.
   */
  readonly refusesDryRun?: boolean | string;
}

/** The options of a call; the compiler checks that every option of the type has a rule. */
export type OptionSetOf<Options> = OptionSet & {
  readonly rules: { readonly [Name in keyof Options]-?: OptionRule };
};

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
 * missing option, for a value without an evident meaning, and for an unknown name that the set
 * refuses. Other unknown names get a warning. Null counts as left out.
 */
export function checkOptions<Options>(set: OptionSet, options: Options): CheckedOptions<Options> {
  const { rules } = set;
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    if (set.isOptional === true) return withoutOptions(set, options);
    throw refusal(set, `expected an options object, but got ${shown(options)}`);
  }
  if (set.isOptional === true && isSignal(options)) return withoutOptions(set, options);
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

/** The result for an optional argument that holds no options. */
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
  const refuse = (advice = ""): CodedError =>
    refusal(set, `there is no option "${name}": ${advice}`);
  const hasDryRun = Object.hasOwn(set.rules, "dryRun");
  // A required argument may be spread from the program's own data, so no typing error is assumed.
  const editsMax = set.isOptional === true && value === true ? 2 : 0;
  if ((hasDryRun || Boolean(set.refusesDryRun)) && isDryRunName(plainName(name), editsMax)) {
    if (turnsDryRunOff(value)) return undefined;
    if (hasDryRun) throw refuse('write "dryRun"');
    const advice = typeof set.refusesDryRun === "string" ? `; ${set.refusesDryRun}` : "";
    throw refuse(`this call has no dry run, so nothing was done${advice}`);
  }
  const { isRefused, advice } = judgeName(
    set.mistakes ?? {},
    Object.keys(set.rules),
    name,
    options,
  );
  if (isRefused) throw refuse(advice);
  const ignored = `${set.owner} has no option "${name}": it is ignored`;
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
    const problem = problemWith(name, rule, value);
    taken = rule.isSecret === true ? undefined : kind.convert?.(value);
    if (taken === undefined || (taken !== null && !kind.accepts(taken))) {
      if (kind.passesOthers !== true) throw refusal(set, problem);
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

/** Says what is wrong with a value. In a list, it names the first wrong element. */
function problemWith(name: string, rule: OptionRule, value: unknown): string {
  const { element, allowed } = rule.kind;
  const list: unknown[] = element !== undefined && Array.isArray(value) ? value : [];
  const at = list.findIndex((each) => element?.accepts(each) === false);
  const wrong = at === -1 ? value : list[at];
  const given = rule.isSecret === true ? `of type ${typeof wrong}` : shown(wrong);
  const subject = at === -1 ? `${name} is ${given}; it` : `${name}[${at}] is ${given}; ${name}`;
  const advice = rule.adviceFor?.(wrong);
  return `${subject} must be ${allowed}${advice === undefined ? "" : `; ${advice}`}`;
}

function refusal({ code, owner }: OptionSet, problem: string): CodedError {
  return new CodedError(code, `${owner}: ${problem}`);
}

/** A value as messages show it: short, and without the content of objects, which may be secret. */
function shown(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value.slice(0, 50));
  if (Array.isArray(value)) return "a list";
  if (builtInClassOf(value) === "RegExp") return "a regular expression";
  return typeof value === "object" && value !== null ? "an object" : String(value).slice(0, 50);
}
