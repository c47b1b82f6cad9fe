import { VarintReader, VarintWriter } from "../varints.ts";
import {
  type Announcement,
  readScheduleChange,
  type ScheduleChange,
  writeScheduleChange,
} from "./schedule-codec.ts";
import type { ScheduleMark } from "./schedule-mark.ts";
import { checksumOf } from "./scheduled-batch.ts";

/**
 * The replicated state of a partition's schedules.
 *
 * Invariant: a mark shows a run exactly if the run's record is committed. The leader announces the
 * mark in the entry before the record, and the mark takes effect with the record. If an election
 * separates the two, another entry follows the announcement and makes it void.
 */
export class ScheduleMarks {
  /** The newest revision of the metadata that a leader has acted on. */
  revision = 0;
  /** The least recently changed mark comes first. */
  readonly byKey = new Map<string, ScheduleMark>();
  #announced: Announcement | undefined;
  #announcedIndex = 0;

  static restore(bytes: Uint8Array): ScheduleMarks {
    const marks = new ScheduleMarks();
    const reader = new VarintReader(bytes);
    const announcedIndex = reader.number();
    while (!reader.isAtEnd) marks.apply(readScheduleChange(reader), announcedIndex);
    return marks;
  }

  get awaitsBatch(): boolean {
    return this.#announced !== undefined;
  }

  /** Applies the command at an index of the log. */
  apply(change: ScheduleChange, index: number): void {
    switch (change.type) {
      case "fence":
        this.revision = change.revision;
        for (const key of change.forgotten) this.byKey.delete(key);
        return;
      case "mark":
        return this.#set(change.mark);
      case "announce":
        this.#announced = change;
        this.#announcedIndex = index;
    }
  }

  /** Applies the first batch after an announcement. Returns the mark if it took effect. */
  applyBatch(batch: Uint8Array, index: number): ScheduleMark | undefined {
    const announced = this.#announced;
    this.#announced = undefined;
    if (announced === undefined || index !== this.#announcedIndex + 1) return undefined;
    // Raft may accept an announcement and refuse its record. A producer's batch then comes next.
    if (checksumOf(batch) !== announced.checksum) return undefined;
    this.#set(announced.mark);
    return announced.mark;
  }

  /** The state, as the changes that rebuild it. */
  save(): Uint8Array {
    const writer = new VarintWriter().number(this.#announcedIndex);
    writeScheduleChange(writer, { type: "fence", revision: this.revision, forgotten: [] });
    for (const mark of this.byKey.values()) writeScheduleChange(writer, { type: "mark", mark });
    if (this.#announced !== undefined) writeScheduleChange(writer, this.#announced);
    return writer.toBytes();
  }

  #set(mark: ScheduleMark): void {
    this.byKey.delete(mark.key);
    this.byKey.set(mark.key, mark);
  }
}
