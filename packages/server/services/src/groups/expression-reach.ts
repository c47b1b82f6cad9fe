/** A longer expression is not analysed, which bounds the work for a heartbeat. */
const EXPRESSION_CHARACTERS_MAX = 1_024;
/** An escape, a simple class such as `[a-z]`, the start of flags, or one character. */
const TOKEN = /\\.|\[\^?[\w.-]+\]|\(\?|./gs;
/** Flags, quoting and other classes change the meaning of the characters after them. */
const UNANALYSED = new Set(["(?", "\\Q", "["]);
const LITERAL = /^(?:[\w-]|\\[._-])$/;
const REPETITION = /^[*+?{]$/;

/**
 * Names and `prefix*` patterns that together cover every name which a regular expression of RE2
 * matches whole: `pay\..+|audit` reaches `pay.*` and `audit`. In doubt the answer is wider, up to
 * `*`.
 */
export function reachOfExpression(expression: string): readonly string[] {
  if (expression.length > EXPRESSION_CHARACTERS_MAX) return ["*"];
  const tokens = expression.match(TOKEN) ?? [];
  return tokens.some((token) => UNANALYSED.has(token)) ? ["*"] : reachOf(tokens);
}

function reachOf(tokens: readonly string[]): readonly string[] {
  const bar = indexOutsideGroups(tokens, "|");
  if (bar >= 0) return [...reachOf(tokens.slice(0, bar)), ...reachOf(tokens.slice(bar + 1))];
  if (tokens[0] === "^") return reachOf(tokens.slice(1));
  if (tokens.at(-1) === "$") return reachOf(tokens.slice(0, -1));
  const isOneGroup = tokens[0] === "(" && indexOutsideGroups(tokens, ")") === tokens.length - 1;
  if (isOneGroup) return reachOf(tokens.slice(1, -1));
  // The prefix ends before a repeated character, which a name may lack.
  const end = tokens.findIndex(
    (token, at) => !LITERAL.test(token) || REPETITION.test(tokens[at + 1] ?? ""),
  );
  const reach = end < 0 ? tokens : [...tokens.slice(0, end), "*"];
  return [reach.join("").replaceAll("\\", "")];
}

/** The first `wanted` after which no parenthesis is open; -1 without one. */
function indexOutsideGroups(tokens: readonly string[], wanted: string): number {
  let depth = 0;
  return tokens.findIndex((token) => {
    if (token === "(") depth++;
    if (token === ")") depth--;
    return depth === 0 && token === wanted;
  });
}
