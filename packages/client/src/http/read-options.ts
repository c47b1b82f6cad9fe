import { type OptionKind, textMatching } from "../core/options/option-kind.ts";
import { WITH_SIGNAL } from "./core/call-rules.ts";
import { fromPublicTime } from "../core/public-time.ts";
import type { HttpFollowOptions } from "./http-types.ts";

const START: OptionKind = {
  allowed: '"earliest", "latest", { cursor } with a cursor, or { timestamp }',
  accepts(from) {
    if (typeof from !== "object" || from === null) return from === "earliest" || from === "latest";
    if (Object.keys(from).length !== 1) return false;
    if ("cursor" in from) return typeof from.cursor === "string" && from.cursor !== "";
    const timeMs = "timestamp" in from ? fromPublicTime(from.timestamp, "timestamp") : -1;
    return timeMs >= 0 && timeMs <= 8.64e15;
  },
};

/** A key that goes into a query. */
export const TEXT_KEY = textMatching(/[^]/, "a string that is not empty");
export const FOLLOW_RULES = {
  key: { kind: TEXT_KEY, restricts: true },
  from: { kind: START },
  ...WITH_SIGNAL,
};

/** The cursor that a read starts at, if it has one. */
export function cursorIn(from: HttpFollowOptions["from"]): string | undefined {
  return typeof from === "object" && "cursor" in from ? from.cursor : undefined;
}

/** The parameter that says where a read of records starts. */
export function startQueryOf(
  from: HttpFollowOptions["from"] = "earliest",
): { readonly cursor: string } | { readonly from: string } {
  if (typeof from === "string") return { from };
  if ("cursor" in from) return from;
  return { from: new Date(Math.ceil(fromPublicTime(from.timestamp, "timestamp"))).toISOString() };
}
