import { CodedError, looksLikeSeconds } from "@stratalog/base";
import type { Output } from "../output/output.ts";
import { isLikelyTime, parseTime, unitText } from "./time-text.ts";

/** A position in a topic, as `--from` and `--to` take it. */
export type TopicPosition =
  | { readonly kind: "earliest" }
  | { readonly kind: "latest" }
  | { readonly kind: "offset"; readonly offset: bigint }
  /** This many records before the end of each partition. */
  | { readonly kind: "last"; readonly count: bigint }
  | {
      readonly kind: "time";
      readonly timestampMs: number;
      /** Set for a number that was probably meant in another unit. */
      readonly warning?: string;
    };

/** A position of a command that reads records, which may also be the cursor of an earlier read. */
export type ReadPosition = TopicPosition | { readonly kind: "cursor"; readonly cursor: string };

/**
 * Help text for positions. `earliest` and `latest`, Kafka's words, are the same as start and end. A
 * time without a zone is local; milliseconds since 1970 are accepted too.
 */
export const POSITION_HELP =
  "start, end, an offset, -10 (the last ten of each partition), " +
  "@time (@2026-01-31T12:00, @-1h), or a cursor";

/**
 * Parses a position; undefined when it is malformed. `nowMs` is the reference for `@-1h`. Throws
 * INVALID_REQUEST for a time in seconds.
 */
export function parsePosition(text: string, nowMs: number): TopicPosition | undefined {
  if (text === "earliest" || text === "start") return { kind: "earliest" };
  if (text === "latest" || text === "end") return { kind: "latest" };
  if (/^\d{1,16}$/.test(text)) return { kind: "offset", offset: BigInt(text) };
  if (/^-\d{1,15}$/.test(text)) return { kind: "last", count: BigInt(text.slice(1)) };
  if (!text.startsWith("@")) return undefined;
  const timestampMs = parseTime(text.slice(1), nowMs);
  if (timestampMs === undefined) return undefined;
  if (!/^@\d+$/.test(text) || isLikelyTime(timestampMs)) return { kind: "time", timestampMs };
  if (looksLikeSeconds(timestampMs)) {
    const message = `${text} looks like seconds: write ${text}000, or a time such as @2026-01-31T12:00`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  return { kind: "time", timestampMs, warning: `strata: @${unitText(timestampMs)}` };
}

/** Parses a position or a cursor. The SDK checks what follows a cursor's prefix. */
export function parseReadPosition(text: string, nowMs: number): ReadPosition | undefined {
  return /^c\d+\./.test(text) ? { kind: "cursor", cursor: text } : parsePosition(text, nowMs);
}

/** Prints the warnings of these positions. */
export function warnOfPositions(output: Output, ...positions: (ReadPosition | undefined)[]): void {
  for (const position of positions) {
    if (position?.kind === "time" && position.warning !== undefined) output.note(position.warning);
  }
}
