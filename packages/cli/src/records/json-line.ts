import { decodeUtf8Strict } from "@stratalog/base";
import { badLine } from "./bad-line.ts";

/** What to say of a line whose bytes are no UTF-8. */
export const NOT_UTF8 = "is not UTF-8; name its encoding, such as --encoding windows-1252";

/** Parses a line of JSON that holds a record. Errors: INVALID_REQUEST with the line's number. */
export function parseJsonLine(line: Uint8Array, number: number): unknown {
  const text = decodeUtf8Strict(line);
  if (text === undefined) throw badLine(number, NOT_UTF8);
  const value = parseJsonText(text, number);
  refuseList(value, number);
  return value;
}

/** Parses the text of a line. Errors: INVALID_REQUEST with the line's number and the cause. */
export function parseJsonText(text: string, number: number): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw badLine(number, `is not JSON: ${causeOf(text, error)}`);
  }
}

/** Throws INVALID_REQUEST for a list, which is likely a whole file of records on one line. */
export function refuseList(value: unknown, number: number): void {
  if (!Array.isArray(value)) return;
  throw badLine(number, "is a list; write each record on a line of its own, as `jq -c '.[]'` does");
}

function causeOf(text: string, error: unknown): string {
  // JSON takes a carriage return between two values for white space.
  if (text.includes("\r")) return "lines must end with LF or CR LF, not with CR alone";
  const reason = error instanceof Error ? error.message : String(error);
  const isPart = reason.includes("end of JSON") || reason.includes("Expected");
  return isPart ? `${reason}; a record must be on one line, as \`jq -c .\` writes it` : reason;
}
