// A snapshot names the source text of its fold. Another text may be a correction or only the work
// of a bundler, so its states are folded again, and the snapshot is used only if that fails.
import { encodeUtf8 } from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";
import { isTemporary } from "../connection/retry-until.ts";
import { isInterruption } from "../runtime/loop-end.ts";

/** The checksum of the source text of those parts of a fold that are functions. */
export function foldChecksum(...parts: readonly unknown[]): number {
  const functions = parts.filter((part) => typeof part === "function");
  return crc32c(encodeUtf8(functions.map(String).join("\n")));
}

/** Whether a fold from the start would fail again, as at a record that no longer decodes. */
export function isLastingFailure(error: unknown): boolean {
  return !isTemporary(error) && !isInterruption(error);
}
