import { readFileSync } from "node:fs";
import { CodedError, decodeTextFile } from "@stratalog/base";

/** Reads a small file that a setting names. Throws INVALID_CONFIG, which calls the file `what`. */
export function readTextFile(path: string, what: string): string {
  try {
    return decodeTextFile(readFileSync(path));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new CodedError("INVALID_CONFIG", `cannot read ${what}: ${reason}`, {
      details: { path },
      cause: error,
    });
  }
}
