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
}

/** The options of a call; the compiler checks that every option of the type has a rule. */
export type OptionSetOf<Options> = OptionSet & {
  readonly rules: { readonly [Name in keyof Options]-?: OptionRule };
};

/** Edit distance that counts as a typing error, in a short name and in a longer one. */
const EDITS_MAX = { short: 1, long: 2 };
const SHORT_LENGTH = 5;

/**
 * Checks options against their rules, because JavaScript programs have no types. Throws for a
 * missing option, for a value of the wrong kind, and for an unknown name that resembles a known
 * one. Returns the other unknown names, which are ignored. Null counts as left out. Called by
 * `encodeRecord` and `takeOptions`.
 */
export function checkOptions(set: OptionSet, options: unknown): readonly string[] {
  const { owner, code, rules } = set;
  const refuse = (problem: string): never => {
    throw new CodedError(code, `${owner}: ${problem}`);
  };
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    return refuse(`give an object with options, not ${shown(options)}`);
  }
  const unknown: string[] = [];
  for (const [name, value] of Object.entries(options) as [string, unknown][]) {
    if (value === undefined) continue;
    const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
    if (rule === undefined) {
      const advice = adviceFor(set, name, options);
      if (advice !== undefined) refuse(`there is no option "${name}": ${advice}`);
      unknown.push(name);
    } else if (value !== null) {
      if (!rule.kind.accepts(value)) {
        const given = rule.isSecret === true ? `of type ${typeof value}` : shown(value);
        refuse(`${name} is ${given}; it may be ${rule.kind.allowed}`);
      }
      if (rule.parts !== undefined && typeof value === "object") {
        unknown.push(...checkOptions(rule.parts, value).map((part) => `${name}.${part}`));
      }
    }
  }
  for (const [name, { isRequired, kind }] of Object.entries(rules)) {
    if (isRequired === true && !isGiven(options, name))
      refuse(`${name} is missing; it may be ${kind.allowed}`);
  }
  return unknown;
}

/** What to write instead of an unknown name; undefined when it resembles no known name. */
function adviceFor(set: OptionSet, name: string, options: object): string | undefined {
  const adviceByName = new Map<string, string>();
  for (const [known, { otherWords = [] }] of Object.entries(set.rules)) {
    // An option that is given already is not suggested: the unknown name must mean something else.
    if (isGiven(options, known)) continue;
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
