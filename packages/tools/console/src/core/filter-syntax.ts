import { nearestName } from "@stratalog/base";
import { isJson, jsonContent } from "./json-text.ts";
import { TIME_EXAMPLES, type TimeReader } from "./time-text.ts";

export type FilterOperator = "=" | "!=" | "~" | "<" | "<=" | ">" | ">=";

const FIELDS = ["key", "keyhex", "value", "header", "time", "offset"] as const;

/** One condition of a filter. A record must meet all of them. */
export interface FilterTerm {
  /** "any": a word, searched in key, value and headers. */
  readonly field: (typeof FIELDS)[number] | "any";
  /** A header's name, or the names that lead to a JSON field with dots between. */
  readonly path: string;
  readonly operator: FilterOperator;
  readonly operand: string;
}

export type ParsedFilter = { readonly terms: readonly FilterTerm[] } | { readonly problem: string };

const TERM =
  /(?=\S)(?:([a-z]+)(?:\.([^\s:=!~<>"]+))?\s*(!=|<=|>=|==?|[:~<>])\s*)?("(?:\\.|[^"\\])*"?|\S*)/gis;

/** Parses a filter such as `key:o-17 value.total > 100 refund`. */
export function parseFilter(text: string, readTime: TimeReader): ParsedFilter {
  const terms: FilterTerm[] = [];
  for (const match of text.matchAll(TERM)) {
    const term = termOf(match, readTime);
    if (typeof term === "string") return { problem: term };
    terms.push(term);
  }
  return { terms };
}

/** A term, or what is wrong with it. */
function termOf(match: RegExpMatchArray, readTime: TimeReader): FilterTerm | string {
  const [whole, name, path = "", sign = "", written = ""] = match;
  if (written.startsWith('"') && !isJson(written))
    return `The closing quote is missing in ${written}`;
  const operand = jsonContent(written);
  if (name === undefined) return { field: "any", path, operator: "~", operand };
  const field = FIELDS.find((known) => known === name);
  if (field === undefined) {
    const meant = (nearestName(name, FIELDS) ?? `value.${name}`) + whole.slice(name.length);
    return `There is no field ${name}. Try ${meant}, or quotes to search for the text.`;
  }
  if (written === "") return `Add a value to compare with after ${whole.trim()}`;
  if (field === "header" && path === "") return "Name the header, as in header.source:web";
  // The pattern has no other signs.
  const operator = (sign === ":" || sign === "==" ? "=" : sign) as FilterOperator;
  if (field !== "time") return { field, path, operator, operand };
  const timeMs = readTime(operand);
  if (timeMs === undefined) return `Write a time as ${TIME_EXAMPLES}`;
  return { field, path, operator, operand: String(timeMs) };
}

/** The filter that finds exactly this text in a field. */
export function exactFilter(field: string, text: string): string {
  return `${field}:${/^[\w.-]+$/.test(text) ? text : JSON.stringify(text)}`;
}
