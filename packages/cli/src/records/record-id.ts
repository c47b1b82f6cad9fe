import { MESSAGE_ID_BYTES_MAX } from "@stratalog/record-batch";
import { badLine } from "./bad-line.ts";

/**
 * The message id of a line under `--id`. Line 1 has the id itself, so that one record is the same
 * message for the command line and for a program.
 */
export function idOfLine(id: string, line: number): string {
  return line === 1 ? id : `${id}#${line}`;
}

/** The message id in a field or column. Errors: INVALID_REQUEST with the line's number. */
export function idInField(text: string, field: string, line: number): string {
  // All lines with a blank id would be duplicates of the first.
  if (text.trim() === "") throw badLine(line, `has an empty "${field}", which is its id`);
  if (Buffer.byteLength(text) <= MESSAGE_ID_BYTES_MAX) return text;
  throw badLine(line, `has a "${field}" of more than ${MESSAGE_ID_BYTES_MAX} bytes for an id`);
}
