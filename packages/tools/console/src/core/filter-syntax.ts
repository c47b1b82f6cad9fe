import { nearestName } from "@stratalog/base";
import { type FilterPart, filterParts } from "./filter-parts.ts";
import { isJson, jsonContent } from "./json-text.ts";
import { type TimeReader, timeProblem, type ZoneChoice, withZone } from "./time-text.ts";

const OPERATORS = ["=", "!=", "~", "<", "<=", ">", ">="] as const;
const FIELDS = ["key", "keyhex", "value", "header", "time", "partition", "offset"] as const;
const CLOSING_QUOTES: Readonly<Record<string, string>> = { '"': '"', "'": "'", "“": "”", "‘": "’" };
/** How a list and a record's panel show a key, value or header that is null. */
const NULL_WORDS = new Set(["null", "no key", "deletion"]);
const GROUPED_DIGITS = /^\d{1,3}(?:,\d{3})+$/;
const OR_QUOTE = "To search for the text, put it in quotes.";

export type FilterOperator = (typeof OPERATORS)[number];

/** One condition of a filter. A record must meet all of them. */
export interface FilterTerm {
  /** "any": a word, searched in key, value and headers. */
  readonly field: (typeof FIELDS)[number] | "any";
  /** A header's name, or the names that lead to a JSON field with dots between. */
  readonly path: string;
  readonly operator: FilterOperator;
  readonly operand: string;
  /** The operand is bytes in hex, as that of `keyhex` always is. */
  readonly isHex?: boolean;
  /** A key, value or header that is null equals the operand too. */
  readonly meansNull?: boolean;
}

export type ParsedFilter = { readonly terms: readonly FilterTerm[] } | { readonly problem: string };

/**
 * Parses a filter such as `key:o-17 value.total > 100 refund`. The syntax of other query languages
 * is refused, because as words it would find nothing and look like an answer.
 */
export function parseFilter(text: string, readTime: TimeReader): ParsedFilter {
  const parts = filterParts(text);
  const terms: FilterTerm[] = [];
  for (const [index, part] of parts.entries()) {
    const found =
      part.name === undefined
        ? (connectiveOf(part, parts[index - 1], parts[index + 1]) ?? wordTerms(part))
        : comparisonTerms(part, part.name, readTime);
    if (typeof found === "string") return { problem: found };
    terms.push(...found);
  }
  return { terms };
}

/** The filter with a zone on each of its times, so that it means the same in every browser. */
export function filterWithZone(text: string, zone: ZoneChoice): string {
  return filterParts(text).reduceRight((result, { name, operand, end }) => {
    const time = name?.toLowerCase() === "time" ? unquoted(operand) : undefined;
    if (typeof time !== "object" || withZone(time.text, zone) === time.text) return result;
    return result.slice(0, end - operand.length) + withZone(time.text, zone) + result.slice(end);
  }, text);
}

/** The filter that finds exactly this text in a field. */
export function exactFilter(field: string, text: string): string {
  const isPlain = /^[\w.-]+$/.test(text) && !NULL_WORDS.has(text);
  return `${field}:${isPlain ? text : JSON.stringify(text).replaceAll("‹", "\\u2039")}`;
}

/** The terms that a part stands for, or what is wrong with it. */
type PartMeaning = readonly FilterTerm[] | string;

/** Undefined for an ordinary word. In small letters, "and" is one unless it is next to a comparison. */
function connectiveOf(
  { whole }: FilterPart,
  before: FilterPart | undefined,
  after: FilterPart | undefined,
): PartMeaning | undefined {
  if (/^(?:is|in|like|contains|between)$/i.test(whole) && isField(before?.whole))
    return unknownSign(whole);
  if (whole !== whole.toUpperCase() && (before?.name ?? after?.name) === undefined)
    return undefined;
  if (/^(?:and|&&)$/i.test(whole))
    return before && after ? [] : `${whole} needs a condition on each side. ${OR_QUOTE}`;
  if (/^(?:or|\|\|?)$/i.test(whole))
    return `${whole} is not supported: a record must meet every condition. ${OR_QUOTE}`;
  return /^not$/i.test(whole) ? `${whole} is not supported. Use !=, as in key != a.` : undefined;
}

function wordTerms({ whole }: FilterPart): PartMeaning {
  const [, partition, offset = ""] = /^partition (\d+), offset (\d+)$/i.exec(whole) ?? [];
  if (partition !== undefined) {
    return [
      { field: "partition", path: "", operator: "=", operand: partition },
      { field: "offset", path: "", operator: "=", operand: offset },
    ];
  }
  if (/^\d{4}-\S+\s/.test(whole))
    return `To find records by their time, write time = ${whole} or time >= ${whole}. ${OR_QUOTE}`;
  const [, prefix, name] = /^([-+!(]+)([a-z]+)(?:[.:=!~<>]|$)/i.exec(whole) ?? [];
  if (isField(name)) return `The ${prefix} in ${whole} is not supported. ${OR_QUOTE}`;
  if (/^(?:key|value|header)\../i.test(whole))
    return `Add a comparison to ${whole}, as in ${whole} = 1. ${OR_QUOTE}`;
  if (/^(?:[!<>=]=|[=~<>])$/.test(whole))
    return `${whole} needs a field before it, as in value.total ${whole} 100. ${OR_QUOTE}`;
  return contentTerms({ field: "any", path: "", operator: "~", operand: whole });
}

function comparisonTerms(part: FilterPart, name: string, readTime: TimeReader): PartMeaning {
  const { whole, sign, operand } = part;
  const field = FIELDS.find((known) => known === name.toLowerCase());
  if (field === undefined) {
    const meant = (nearestName(name, FIELDS) ?? `value.${name}`) + whole.slice(name.length);
    return `There is no field ${name}. Try ${meant}, or quotes to search for the text.`;
  }
  const operator = OPERATORS.find((known) => known === (/^(?::|==)$/.test(sign) ? "=" : sign));
  if (operator === undefined) return unknownSign(sign);
  if (operand === "") return `Add a value to compare with after ${whole}`;
  const quotedPath = unquoted(part.path);
  if (typeof quotedPath === "string") return quotedPath;
  const hasIndexes = !quotedPath.isQuoted && field !== "header";
  const path = hasIndexes ? quotedPath.text.replace(/\[(\d+)\]/g, ".$1") : quotedPath.text;
  if (hasIndexes && /[[*]/.test(path)) return `Name one element in ${whole}, as in value.items.0`;
  if (field === "header" && path === "") return "Name the header, as in header.source:web";
  const term = { field, path, operator, operand };
  if (field === "key" || field === "value" || field === "header") return contentTerms(term, whole);
  if (path !== "") return `${field} has no field ${path}.`;
  const written = unquoted(operand);
  if (typeof written === "string") return written;
  if (field === "keyhex") return hexTerms({ ...term, operand: written.text });
  if (operator === "~") return `${field} cannot be compared with ~. Use =, <, <=, > or >=.`;
  if (field === "time") return timeTerms({ ...term, operand: written.text }, readTime);
  if (!/^\d+$/.test(written.text) && !GROUPED_DIGITS.test(written.text))
    return `${written.text} is not an integer, which ${field} needs.`;
  return [{ ...term, operand: written.text.replaceAll(",", "") }];
}

/** For a term on a key, value or header, whose operand is still as it was written. */
function contentTerms(term: FilterTerm, whole = term.operand): PartMeaning {
  const { field, path, operator, operand } = term;
  const written = unquoted(operand);
  if (typeof written === "string") return written;
  if (written.isQuoted) return [{ ...term, operand: written.text }];
  const isWholePart = path === "" || field === "header";
  if (isWholePart && /^(?:#\d+ hex|hex )/.test(operand)) return hexTerms({ ...term, isHex: true });
  if (/^\*.|.\*$/.test(operand) || (field !== "any" && operand === "*"))
    return `The * in ${whole} is not supported. A word or ~ finds a part, as in key~o-1. ${OR_QUOTE}`;
  if (field !== "any" && /[,;]$/.test(operand))
    return `Remove the ${operand.at(-1)} after ${whole.slice(0, -1)}, or put the value in quotes.`;
  if (/^[<>]/.test(operator) && GROUPED_DIGITS.test(operand))
    return `Write the number ${operand} without commas.`;
  if (isWholePart && /^!?=$/.test(operator) && NULL_WORDS.has(operand))
    return [{ ...term, meansNull: true }];
  return [withoutEllipsis({ ...term, operand: written.text })];
}

function hexTerms(written: FilterTerm): PartMeaning {
  const term = withoutEllipsis(written);
  const [prefix = "", schemaId] = /^(?:#(\d+) hex ?|hex |0x)/i.exec(term.operand) ?? [];
  // A schema id is stored as a zero byte and four more.
  const frame = schemaId === undefined ? "" : BigInt(schemaId).toString(16).padStart(10, "0");
  const operand =
    frame +
    term.operand
      .slice(prefix.length)
      .toLowerCase()
      .replace(/^00×(\d{1,4})\b/, (_, count: string) => "00".repeat(Number(count)))
      .replace(/\s/g, "");
  if (/^(?:[\da-f]{2})*$/.test(operand)) return [{ ...term, operand }];
  return `${written.operand} is not hexadecimal. Write two digits for each byte, as in 00ff01.`;
}

/** A list ends a long key or value with "…", so what was copied from it is only a part. */
function withoutEllipsis(term: FilterTerm): FilterTerm {
  if (!/.…$/.test(term.operand) || (term.operator !== "=" && term.operator !== "~")) return term;
  return { ...term, operator: "~", operand: term.operand.slice(0, -1) };
}

function timeTerms(term: FilterTerm, readTime: TimeReader): PartMeaning {
  const { operator, operand } = term;
  // A saved file has milliseconds. Fewer digits are more likely seconds, or a year.
  if (/^\d{12,16}$/.test(operand)) return [term];
  const timeMs = readTime(operand);
  if (timeMs === undefined) return timeProblem(operand);
  if (/^!?=$/.test(operator) && !/[.,]\d/.test(operand))
    return `time ${operator} ${operand} names a single millisecond. For a range, use time >= and time <.`;
  return [{ ...term, operand: String(timeMs) }];
}

/** The text that an operand stands for, or what is wrong with its quotes. */
function unquoted(written: string): { text: string; isQuoted: boolean } | string {
  const closing = CLOSING_QUOTES[written.charAt(0)];
  if (closing === undefined) return { text: withoutMarks(written), isQuoted: false };
  if (written.length < 2 || !written.endsWith(closing))
    return `The closing quote is missing in ${written}`;
  if (closing !== '"') return { text: withoutMarks(written.slice(1, -1)), isQuoted: true };
  const json = withoutMarks(written, (character) => JSON.stringify(character).slice(1, -1));
  if (isJson(json)) return { text: jsonContent(json), isQuoted: true };
  return `Write each backslash in ${written} twice, or use single quotes.`;
}

/** Puts back the invisible characters that the console shows as marks such as ‹U+202E›. */
function withoutMarks(text: string, escape = (character: string) => character): string {
  return text.replace(/‹U\+([\dA-F]{4})›/g, (_, code: string) =>
    escape(String.fromCharCode(Number.parseInt(code, 16))),
  );
}

function isField(name: string | undefined): boolean {
  return FIELDS.some((field) => field === name?.toLowerCase());
}

function unknownSign(sign: string): string {
  return `There is no comparison ${sign}. Use one of ${OPERATORS.join(" ")}. ${OR_QUOTE}`;
}
