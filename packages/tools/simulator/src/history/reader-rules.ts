import { firstWhere } from "@stratalog/base";
import type { Anomaly } from "./anomaly.ts";
import { type History, nameOf } from "./history.ts";

/** Between two seeks a reader moves forward, and passes no committed record. */
export function* readerAnomalies(history: History): Iterable<Anomaly> {
  const due = dueOffsets(history);
  const nextOffsets = new Map<string, number | undefined>();
  for (const event of history.events) {
    if ((event.type !== "read" && event.type !== "seek") || event.reader === undefined) continue;
    const place = nameOf(event);
    const cursor = `${place} ${event.reader}`;
    const nextOffset = nextOffsets.get(cursor);
    nextOffsets.set(cursor, event.type === "seek" ? event.offset : event.offset + 1);
    if (event.type === "seek" || nextOffset === undefined) continue;
    const step = `${event.reader} stood at ${place}@${nextOffset} and got offset ${event.offset}`;
    if (event.offset < nextOffset) yield { kind: "reader-goes-back", text: step };
    const skipped = firstFrom(due.get(place) ?? [], nextOffset);
    if (skipped < event.offset) yield { kind: "reader-skips", text: `${step}, not ${skipped}` };
  }
}

/** The sorted offsets of each partition that no reader may pass. */
function dueOffsets(history: History): ReadonlyMap<string, readonly number[]> {
  const due = new Map<string, number[]>();
  for (const info of history.values.values()) {
    const [seen] = info.sightings;
    if (seen === undefined || !history.isCommitted(info) || history.mayBeRemoved(info)) continue;
    due.getOrInsert(nameOf(seen), []).push(seen.offset);
  }
  for (const offsets of due.values()) offsets.sort((a, b) => a - b);
  return due;
}

function firstFrom(sorted: readonly number[], least: number): number {
  return sorted[firstWhere(0, sorted.length, (at) => (sorted[at] as number) >= least)] ?? Infinity;
}
