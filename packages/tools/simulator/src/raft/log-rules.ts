import type { LogInfo } from "./sim-disk.ts";
import { must } from "./violation.ts";

/** Compares all logs of one group. */
export function checkLogsMatch(group: number, logs: readonly LogInfo[]): void {
  for (const [position, log] of logs.entries()) {
    for (const other of logs.slice(position + 1)) checkLogMatching(group, log, other);
  }
}

/**
 * Log matching: two logs that have an entry with the same index and term are equal up to it. This
 * compares terms; the digests of the committed entries cover offsets and payloads.
 */
function checkLogMatching(group: number, a: LogInfo, b: LogInfo): void {
  const from = Math.max(a.firstIndex, b.firstIndex);
  let index = Math.min(a.lastIndex, b.lastIndex);
  // Finds the last index at which the terms agree. Above it the logs may differ.
  while (index >= from && a.term(index) !== b.term(index)) index--;
  for (; index >= from; index--) {
    must(
      a.term(index) === b.term(index),
      `log matching: group ${group} differs at index ${index}: ${a.term(index)} and ${b.term(index)}, logs ${a.firstIndex}-${a.lastIndex} and ${b.firstIndex}-${b.lastIndex}`,
    );
  }
}
