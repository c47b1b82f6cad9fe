import { readFileSync } from "node:fs";
import { CodedError, decodeTextFile, messageOf } from "@stratalog/base";

/** Reads a small file that a setting names. Throws INVALID_CONFIG, which calls the file `what`. */
export function readTextFile(path: string, what: string): string {
  try {
    return decodeTextFile(readFileSync(path));
  } catch (error) {
    const reason = messageOf(error);
    throw new CodedError("INVALID_CONFIG", `cannot read ${what}: ${reason}`, {
      details: { path },
      cause: error,
    });
  }
}
