import { isError, makeRoom } from "@stratalog/base";
import { RE2JS } from "re2js";

/** Maximum length of a regular expression of topic names. */
export const TOPIC_PATTERN_LENGTH_MAX = 1_000;

/** Patterns whose compiled form is kept. Every rebalance of a group needs those of its members. */
const COMPILED_MAX = 1_000;

const compiled = new Map<string, RE2JS>();

/**
 * Whether a whole name matches a regular expression in the syntax of RE2. Its time grows with the
 * length of the name alone, whatever a client sends.
 */
export function matchesPattern(pattern: string, name: string): boolean {
  return compile(pattern).matches(name);
}

/** Why a text is no regular expression that groups can use; undefined when it is one. */
export function checkTopicPattern(text: string): string | undefined {
  if (text.length > TOPIC_PATTERN_LENGTH_MAX) {
    return `a regular expression has at most ${TOPIC_PATTERN_LENGTH_MAX} characters, and this one ${text.length}`;
  }
  try {
    compile(text);
    return undefined;
  } catch (error) {
    // The compiler throws only for its input.
    const reason = isError(error) ? error.message.slice(0, 200) : "";
    return `${text.slice(0, 100)} is not a regular expression in RE2 syntax: ${reason}`;
  }
}

function compile(pattern: string): RE2JS {
  const known = compiled.get(pattern);
  if (known !== undefined) return known;
  const expression = RE2JS.compile(pattern);
  makeRoom(compiled, COMPILED_MAX);
  compiled.set(pattern, expression);
  return expression;
}
