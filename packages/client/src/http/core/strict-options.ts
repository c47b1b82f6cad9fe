import { CodedError, type ErrorCode, nearestName } from "@stratalog/base";
import type { OptionKind } from "../../core/options/option-kind.ts";
import { builtInClassOf } from "../../core/serdes/json-form.ts";

/**
 * Refuses unknown names and wrong values. The SDK only warns of some, for the sake of released
 * programs. The messages show no value, because it may be a token.
 */
export function checkStrictly(
  owner: string,
  options: unknown,
  kinds: Readonly<Record<string, OptionKind>>,
  code: ErrorCode = "INVALID_REQUEST",
): void {
  const refusal = (problem: string) => new CodedError(code, `${owner}: ${problem}`);
  if (builtInClassOf(options) !== "Object") throw refusal("expected an object with options");
  const known = Object.keys(kinds);
  for (const [name, value] of Object.entries(options as object)) {
    if (value === undefined) continue;
    const kind = known.includes(name) ? kinds[name] : undefined;
    if (kind === undefined) {
      const nearest = nearestName(name, known);
      const advice = nearest ? `write "${nearest}"` : `it takes ${known.join(", ") || "none"}`;
      throw refusal(`there is no option ${JSON.stringify(name)} over HTTP: ${advice}`);
    }
    if (!kind.accepts(value)) throw refusal(`${name} must be ${kind.allowed}`);
  }
}

/** A string that matches a pattern. */
export function textMatching(pattern: RegExp, allowed: string): OptionKind {
  return { allowed, accepts: (value) => typeof value === "string" && pattern.test(value) };
}

/** A name as one segment of a path. `fetch` would resolve "." and "..", and so change the route. */
export function pathSegment(what: string, name: unknown): string {
  if (typeof name === "string" && /^(?!\.\.?$)[\w./-]+$/.test(name)) {
    return encodeURIComponent(name);
  }
  throw new CodedError("INVALID_REQUEST", `the name of the ${what} is missing or invalid`);
}
