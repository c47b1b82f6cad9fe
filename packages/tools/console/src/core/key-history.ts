import { jsonMembers } from "@stratalog/base";
import { jsonIn } from "./json-text.ts";

/** Deeper fields are compared as a whole. */
const DEPTH_MAX = 6;
/** An excerpt begins so many characters before the first difference. */
const LEAD_LENGTH = 20;

/** A field before and after a record; a side is undefined where the field is missing. */
export interface FieldChange {
  readonly path: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

/** A record's value as text, and its top-level fields if they are to be merged into the state. */
export interface HistoryValue {
  readonly text: string | null;
  readonly members: readonly (readonly [string, string])[] | undefined;
}

export function historyValue(text: string | null, isMerged: boolean): HistoryValue {
  const merges =
    isMerged && text !== null && text.trimStart().startsWith("{") && jsonIn(text) !== undefined;
  return { text, members: merges ? [...jsonMembers(text)] : undefined };
}

/**
 * The state of a key after each of the values from `start` to before `end`. Merging lays the
 * top-level fields of an object over the earlier ones. Any other value replaces the state, and null
 * deletes it. The states of a whole long history would not fit into memory.
 */
export function foldStates(
  values: readonly HistoryValue[],
  start: number,
  end: number,
): readonly (string | null)[] {
  const fields = new Map<string, string>();
  const merged = (): string =>
    `{${[...fields].map(([name, json]) => `${JSON.stringify(name)}:${json}`).join(",")}}`;
  const states: (string | null)[] = [];
  for (const [at, { text, members }] of values.slice(0, end).entries()) {
    if (members === undefined) fields.clear();
    else for (const [name, json] of members) fields.set(name, json);
    if (at >= start) states.push(members === undefined ? text : merged());
  }
  return states;
}

export function isChanged({ before, after }: FieldChange): boolean {
  return before !== after;
}

/**
 * The fields that differ between two states, followed by the other fields of the record's own
 * value. Without those, an event that repeats the previous one would show nothing.
 */
export function fieldChanges(
  before: string | null,
  after: string | null,
  own: string | null,
): readonly FieldChange[] {
  const [old, now, given] = [fieldsOf(before), fieldsOf(after), fieldsOf(own)];
  const all = [...new Set([...now.keys(), ...old.keys()])].map((path) => ({
    path,
    before: old.get(path),
    after: now.get(path),
  }));
  return [
    ...all.filter(isChanged),
    ...all.filter((field) => !isChanged(field) && given.has(field.path)),
  ];
}

/** A change with both sides cut to about `lengthMax` characters around their first difference. */
export function excerptOf(change: FieldChange, lengthMax: number): FieldChange {
  const { path, before = "", after = "" } = change;
  if (before.length <= lengthMax && after.length <= lengthMax) return change;
  let same = 0;
  while (before !== after && before[same] === after[same]) same++;
  const start = same < lengthMax - LEAD_LENGTH ? 0 : same - LEAD_LENGTH;
  const end = start + lengthMax;
  const cut = (text: string | undefined) =>
    text && `${start > 0 ? "…" : ""}${text.slice(start, end)}${text.length > end ? "…" : ""}`;
  return { path, before: cut(change.before), after: cut(change.after) };
}

function fieldsOf(value: string | null): ReadonlyMap<string, string> {
  if (value === null) return new Map();
  const json = jsonIn(value);
  return new Map(json === undefined ? [["value", value]] : leavesOf(json, []));
}

function leavesOf(json: string, path: readonly string[]): (readonly [string, string])[] {
  const members = path.length < DEPTH_MAX ? [...jsonMembers(json)] : [];
  if (members.length === 0) return [[path.join(".") || "value", json]];
  return members.flatMap(([name, member]) => leavesOf(member, [...path, pathPart(name)]));
}

/** Without quotes, a field named "a.b" would hide the changes of the field b in a. */
function pathPart(name: string): string {
  return /^[^."]+$/.test(name) ? name : JSON.stringify(name);
}
