import { CodedError, type ErrorCode } from "@stratalog/base";
import { builtInClassOf } from "../serdes/json-form.ts";
import { isDryRunName, turnsDryRunOff } from "./dry-run.ts";
import { adviceForName, type Mistakes } from "./mistakes.ts";
import type { OptionKind } from "./option-kind.ts";

/** One option, for the check and for docs/reference/client-options.md. */
export interface OptionRule {
  readonly kind: OptionKind;
  readonly isRequired?: boolean;
  /**
   * The option selects what a call reads or changes, or guards a write. Null and undefined are
   * refused, because a value that is missing by accident would make the call do more.
   */
  readonly restricts?: boolean;
  /** Options that contradict this one, or would be ignored beside it. */
  readonly excludes?: readonly string[];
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
  readonly rules: Readonly<Record<string, OptionRule>>;
  readonly mistakes?: Mistakes | undefined;
}

/** The options of a call; the compiler checks that every option of the type has a rule. */
export type OptionSetOf<Options> = OptionSet & {
  readonly rules: { readonly [Name in keyof Options]-?: OptionRule };
};

type Fields = Readonly<Record<string, unknown>>;

const NO_OPTIONS: Fields = Object.freeze({});
/** A controller has only a signal to offer. Other built-in objects would count as empty. */
const OPTION_CLASSES = ["Object", "Module", "AbortController"];
const SHOWN_LENGTH_MAX = 50;

/**
 * Checks the options of a call, because JavaScript programs have no types. Throws for an unknown
 * name, a missing option, and a value without one evident meaning.
 *
 * Use the result and not the argument: it has no null, and each value in its accepted form. Correct
 * options cost no allocation. A call that returns a promise should reject with what this throws.
 */
export function takeOptions<Options extends object>(
  set: OptionSet,
  given: Options | undefined,
): Options {
  const { rules } = set;
  const options = objectOf(set, given);
  for (const name in options) {
    if (!Object.hasOwn(rules, name)) checkUnknownName(set, options, name);
  }
  let taken: Record<string, unknown> | undefined;
  for (const name in rules) {
    const rule = rules[name] as OptionRule;
    const value = options[name];
    if (value === undefined && !rule.isRequired && !(rule.restricts && name in options)) continue;
    const accepted = takeValue(set, name, rule, value);
    if (accepted !== undefined && rule.excludes) refuseBeside(set, name, rule.excludes, options);
    if (Object.is(accepted, value)) continue;
    // The given object is kept where possible: a copy would lack the methods of its class.
    taken ??= knownFields(set, options);
    if (accepted === undefined) delete taken[name];
    else taken[name] = accepted;
  }
  // The type stays the same, because only programs without types give other forms.
  return (taken ?? options) as Options;
}

/** Throws for a name without a rule, unless it asks for nothing. */
export function checkUnknownName(set: OptionSet, options: object, name: string): void {
  const value: unknown = Reflect.get(options, name);
  // In a call with restrictions, the name may be a misspelt one whose value is missing.
  if (value === undefined && !hasRestrictions(set)) return;
  if (isDryRunName(name) && turnsDryRunOff(value)) return;
  // The methods of a class that was compiled for ES5 are enumerable.
  if (typeof value === "function" && !Object.hasOwn(options, name)) return;
  const known = Object.keys(set.rules);
  // The nearest option to a context's `attempt` is `attempts`, which means something else.
  const isContext = name === "attempt" && "signal" in options && known.includes("signal");
  const advice = isContext
    ? "pass { signal } instead of a handler's context"
    : (adviceForName(name, known, set.mistakes) ?? `it takes ${known.join(", ") || "no options"}`);
  const shownName = JSON.stringify(name.slice(0, SHOWN_LENGTH_MAX));
  throw refusal(set, `there is no option ${shownName}: ${advice}`);
}

/** The fields of an object that have a rule. A spread would lose those that are getters of a class. */
export function knownFields({ rules }: OptionSet, given: object): Record<string, unknown> {
  const fields: Record<string, unknown> = {};
  for (const name in rules) if (name in given) fields[name] = (given as Fields)[name];
  return fields;
}

/** The rules of a call that takes only some of another's options. `advice` is for the others. */
export function withoutOptions(set: OptionSet, owner: string, advice: Mistakes): OptionSet {
  const rules = Object.fromEntries(Object.entries(set.rules).filter(([name]) => !(name in advice)));
  return { ...set, owner, rules, mistakes: { ...set.mistakes, ...advice } };
}

function objectOf(set: OptionSet, given: unknown): Fields {
  if (given === undefined || (given === null && !hasRestrictions(set))) return NO_OPTIONS;
  const isPlain = given !== null && Object.getPrototypeOf(given) === Object.prototype;
  const type = isPlain ? "Object" : builtInClassOf(given);
  if (OPTION_CLASSES.includes(type)) return given as Fields;
  const hasSignal = type === "AbortSignal" || type === "Request";
  const advice = hasSignal && Object.hasOwn(set.rules, "signal") ? "; write { signal }" : "";
  throw refusal(set, `expected an options object, but got ${typeOf(given)}${advice}`);
}

function hasRestrictions({ rules }: OptionSet): boolean {
  return Object.values(rules).some(({ restricts }) => restricts);
}

function refuseBeside(set: OptionSet, name: string, others: readonly string[], options: Fields) {
  const other = others.find((each) => options[each] !== undefined && options[each] !== null);
  if (other !== undefined) throw refusal(set, `pass either ${name} or ${other}, not both`);
}

/** The accepted form of one option's value; undefined when it counts as left out. */
function takeValue(set: OptionSet, name: string, rule: OptionRule, value: unknown): unknown {
  const { kind, parts } = rule;
  const isAbsent = value === undefined || value === null;
  let taken: unknown = isAbsent ? null : value;
  if (!isAbsent && !kind.accepts(value)) {
    taken = rule.isSecret ? undefined : kind.convert?.(value);
    if (taken === undefined || (taken !== null && !kind.accepts(taken))) {
      throw refusal(set, problemWith(name, rule, value));
    }
  }
  if (taken !== null) {
    return parts !== undefined && typeof taken === "object" ? takeOptions(parts, taken) : taken;
  }
  if (rule.isRequired) throw refusal(set, `${name} is missing; it must be ${kind.allowed}`);
  if (!rule.restricts) return undefined;
  const advice = "pass a value, or leave the option out if the call needs no such restriction";
  throw refusal(set, `${name} is ${shown(value)}: ${advice}`);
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

/** A value as messages show it. Objects, functions and URLs with a user may contain a secret. */
function shown(value: unknown): string {
  if (typeof value === "string") {
    return value.includes("@") ? "a string" : JSON.stringify(value.slice(0, SHOWN_LENGTH_MAX));
  }
  const isPlain = typeof value !== "object" && typeof value !== "function";
  return isPlain ? String(value as number).slice(0, SHOWN_LENGTH_MAX) : typeOf(value);
}

function typeOf(value: unknown): string {
  if (value === null) return "null";
  if (typeof value !== "object") return `a ${typeof value}`;
  if (Array.isArray(value)) return "a list";
  const type = builtInClassOf(value);
  if (type === "RegExp") return "a regular expression";
  return type === "Object" ? "an object" : `${/^[AEIO]/.test(type) ? "an" : "a"} ${type}`;
}
