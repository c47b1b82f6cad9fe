/** One word or comparison of a filter, as it was written. */
export interface FilterPart {
  readonly whole: string;
  /** The position in the filter after the part, and so after its operand. */
  readonly end: number;
  /** Undefined for a word. */
  readonly name: string | undefined;
  readonly path: string;
  readonly sign: string;
  /** With its quotes, if it has any. */
  readonly operand: string;
}

/** Phones replace straight quotes with curly ones. An unclosed quote takes the rest of the text. */
const QUOTED = String.raw`"(?:\\.|[^"\\])*"?|'[^']*'?|“[^”]*”?|‘[^’]*’?`;
/** The first signs are those of other languages, which must not be split into a sign and a value. */
const SIGN = String.raw`[=!]==|=[<>~]|<>|!~|~=|:[<>]=?(?=[\s\d-])|[!<>=]=|[:=~<>]`;
const HEAD = new RegExp(
  String.raw`([\p{L}_][\p{L}\p{N}_-]*)(?:\.("(?:\\.|[^"\\])*"|[^\s:=!~<>"]+))?\s*(${SIGN})\s*`,
  "suy",
);
const HEX_BYTES = String.raw`[\da-fA-F]{2}(?:×\d+)?(?: [\da-fA-F]{2})*…?(?!\S)`;
/** Bytes as a list shows them, such as `#12 hex 00×7 2a`. */
const SHOWN_BYTES = String.raw`(?:#\d+ )?hex ${HEX_BYTES}|#\d+ hex(?!\S)`;
/** What follows a clock belongs to it. As a word, `PM` or `CET` would silently find nothing. */
const CLOCK = String.raw`\s+\d\d?(?::\S*)?(?!\S)`;
const ZONE = String.raw`\s+(?:Z|UTC\S*|GMT\S*|[ECMP][ESD]S?T|[AaPp][Mm]|[+-]\d\d:?\d\d)(?!\S)`;

const operandPattern = (spaced: string): RegExp => new RegExp(`${QUOTED}|${spaced}|\\S*`, "suy");

/** Some operands have spaces without quotes, because the console shows them so. */
const OPERANDS = new Map([
  ["time", operandPattern(String.raw`\d{4}-\S+(?:${CLOCK})?(?:${ZONE})?`)],
  ["keyhex", operandPattern(`${SHOWN_BYTES}|${HEX_BYTES}`)],
  ["key", operandPattern(String.raw`${SHOWN_BYTES}|no key(?!\S)`)],
]);
const OTHER_OPERAND = operandPattern(SHOWN_BYTES);
const WORD = operandPattern(
  String.raw`${SHOWN_BYTES}|\d{4}-\d\d-\d\d\s+\d\d:\d\d:\d\d\.\d{3}(?!\S)|[Pp]artition \d+, offset \d+(?!\S)`,
);

/** Splits any text into parts. Only white space is left between them. */
export function filterParts(text: string): readonly FilterPart[] {
  const parts: FilterPart[] = [];
  for (let start = 0; start < text.length; start++) {
    if (/\s/.test(text.charAt(start))) continue;
    const [head = "", name, path = "", sign = ""] = matchAt(HEAD, text, start);
    const pattern = name === undefined ? WORD : (OPERANDS.get(name.toLowerCase()) ?? OTHER_OPERAND);
    const [operand = ""] = matchAt(pattern, text, start + head.length);
    const end = start + head.length + operand.length;
    parts.push({ whole: (head + operand).trim(), end, name, path, sign, operand });
    start = end - 1;
  }
  return parts;
}

function matchAt(pattern: RegExp, text: string, position: number): readonly (string | undefined)[] {
  pattern.lastIndex = position;
  return pattern.exec(text) ?? [];
}
