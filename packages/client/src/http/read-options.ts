import { type OptionKind, textMatching } from "../core/options/option-kind.ts";
import { WITH_SIGNAL } from "./core/call-rules.ts";
import { fromPublicTime } from "../core/public-time.ts";
import type { HttpFollowOptions } from "./http-types.ts";

/** A time that goes into a query. */
export const TIME_POINT: OptionKind = {
  allowed: "{ timestamp }",
  accepts(point) {
    if (typeof point !== "object" || point === null || Object.keys(point).length !== 1)
      return false;
    const timeMs = "timestamp" in point ? fromPublicTime(point.timestamp, "timestamp") : -1;
    return timeMs >= 0 && timeMs <= 8.64e15;
  },
};

const START: OptionKind = {
  allowed: '"earliest", "latest", { cursor } with a cursor, or { timestamp }',
  accepts(from) {
    if (typeof from !== "object" || from === null) return from === "earliest" || from === "latest";
    if (Object.keys(from).length !== 1) return false;
    if ("cursor" in from) return typeof from.cursor === "string" && from.cursor !== "";
    return TIME_POINT.accepts(from);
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
  return "cursor" in from ? from : { from: timeQueryOf(from) };
}

export function timeQueryOf({ timestamp }: { readonly timestamp: unknown }): string {
  return new Date(Math.ceil(fromPublicTime(timestamp, "timestamp"))).toISOString();
}
