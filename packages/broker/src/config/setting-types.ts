import { z } from "zod";

const UNLIMITED = -1;

/** Parses whole numbers and booleans from the text of environment variables and flags. */
export function parseScalar(value: unknown): unknown {
  if (typeof value !== "string") return value;
  const text = value.trim();
  if (/^-?\d+$/.test(text)) return Number(text);
  if (text === "true") return true;
  if (text === "false") return false;
  return value;
}

/** Parses a list written as one text with commas. */
export function parseList(value: unknown): unknown {
  if (typeof value !== "string") return value;
  return value
    .split(",")
    .map((item) => item.trim())
    .filter((item) => item !== "");
}

/** A whole number in a range. */
export function whole(min: number, max: number) {
  return z.preprocess(parseScalar, z.int().min(min).max(max));
}

/** A whole number in a range, or -1 for no limit. */
export function wholeOrUnlimited(min: number, max: number) {
  return z.preprocess(parseScalar, z.union([z.int().min(min).max(max), z.literal(UNLIMITED)]));
}

/** A text that is not empty. */
export function nonEmptyText() {
  return z.string().min(1).max(1024);
}
