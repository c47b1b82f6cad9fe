import {
  firstWhere,
  joinTimeSpans,
  overlapsTimes,
  type TimeRange,
  type TimeSpans,
} from "@stratalog/base";

/** Consecutive committed offsets, with the size of their batches and the times of their records. */
export interface TimeZone {
  readonly fromOffset: number;
  readonly endOffset: number;
  readonly sizeBytes: number;
  readonly spans: TimeSpans;
}

/** What a reader of a range of time does at an offset. */
export type TimeStep =
  | { readonly kind: "read"; readonly maxBytes: number }
  | { readonly kind: "skip"; readonly endOffset: number }
  | { readonly kind: "unknown" };

/** The size up to which the zones of a small log grow. */
export const ZONE_BYTES_MIN = 8 * 1024;
/** A zone takes about 150 bytes of memory. */
const ZONES_MAX = 1_024;

/**
 * Which times the records of a partition have where. Indexes know only the largest timestamp so
 * far, which cannot tell that no late record follows. The map is a cache that readers fill, and may
 * lack any offsets. Committed records never change, so a zone stays true on every replica, also
 * when its records are compacted, compressed or archived later.
 */
export class TimeMap {
  #zones: TimeZone[] = [];
  #zoneBytes = ZONE_BYTES_MIN;

  /** The zones between two offsets. */
  zonesIn(fromOffset: number, endOffset: number): readonly TimeZone[] {
    return this.#zones.filter((zone) => zone.endOffset > fromOffset && zone.endOffset <= endOffset);
  }

  restore(zones: readonly TimeZone[]): void {
    this.#zones = [...zones];
    this.#zoneBytes = ZONE_BYTES_MIN;
  }

  /** Adds a zone, unless it is known from its first offset on. It ends where a known one begins. */
  add(zone: TimeZone): void {
    const at = this.#indexAfter(zone.fromOffset);
    const endOffset = Math.min(zone.endOffset, this.#zones[at]?.fromOffset ?? Infinity);
    if (endOffset <= zone.fromOffset) return;
    const added = { ...zone, endOffset };
    const grown = this.#joined(this.#zones[at - 1], added);
    if (grown === undefined) this.#zones.splice(at, 0, added);
    else this.#zones[at - 1] = grown;
    if (this.#zones.length > ZONES_MAX) this.#coarsen();
  }

  stepAt(offset: number, range: TimeRange, maxBytes: number): TimeStep {
    let [endOffset, wantedBytes] = [offset, 0];
    let isWanted: boolean | undefined;
    for (let at = this.#indexAfter(offset); wantedBytes < maxBytes; at++) {
      const zone = this.#zones[at];
      if (zone === undefined || zone.fromOffset > endOffset) break;
      const overlaps = overlapsTimes(zone.spans, range);
      if (overlaps !== (isWanted ??= overlaps)) break;
      const share = (zone.endOffset - endOffset) / (zone.endOffset - zone.fromOffset);
      if (overlaps) wantedBytes += Math.ceil(share * zone.sizeBytes);
      endOffset = zone.endOffset;
    }
    if (isWanted === undefined) return { kind: "unknown" };
    if (!isWanted) return { kind: "skip", endOffset };
    return { kind: "read", maxBytes: Math.max(1, Math.min(maxBytes, wantedBytes)) };
  }

  #indexAfter(offset: number): number {
    const zones = this.#zones;
    return firstWhere(0, zones.length, (at) => (zones[at] as TimeZone).endOffset > offset);
  }

  #joined(before: TimeZone | undefined, zone: TimeZone): TimeZone | undefined {
    if (before?.endOffset !== zone.fromOffset) return undefined;
    const sizeBytes = before.sizeBytes + zone.sizeBytes;
    if (sizeBytes > this.#zoneBytes) return undefined;
    const spans = joinTimeSpans([...before.spans, ...zone.spans]);
    return { fromOffset: before.fromOffset, endOffset: zone.endOffset, sizeBytes, spans };
  }

  /** Joins neighbours. Zones without any cannot be joined, so the oldest are forgotten if need be. */
  #coarsen(): void {
    const totalBytes = this.#zones.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    this.#zoneBytes = Math.max(this.#zoneBytes, Math.ceil((2.5 * totalBytes) / ZONES_MAX));
    const zones: TimeZone[] = [];
    for (const zone of this.#zones) {
      const grown = this.#joined(zones.at(-1), zone);
      if (grown === undefined) zones.push(zone);
      else zones[zones.length - 1] = grown;
    }
    this.#zones = zones.slice(-0.875 * ZONES_MAX);
  }
}
