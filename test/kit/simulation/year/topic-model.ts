export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** The default of `delete.retention.ms`, as the manual gives it. */
const TOMBSTONE_MS = 30 * DAY_MS;

/** A record that a broker has acknowledged. */
export interface Sent {
  /** Grows with each record, and is its value unless it is a tombstone. */
  readonly serial: number;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly isTombstone: boolean;
  readonly sentMs: number;
}

/** All values that a limit on the age of records has had. */
class AgeLimit {
  readonly #past: { readonly limitMs: number; readonly untilMs: number }[] = [];
  #limitMs: number;

  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  get isSet(): boolean {
    return this.#limitMs < Infinity;
  }

  get wasEverSet(): boolean {
    return this.isSet || this.#past.some(({ limitMs }) => limitMs < Infinity);
  }

  change(limitMs: number, nowMs: number): void {
    this.#past.push({ limitMs: this.#limitMs, untilMs: nowMs });
    this.#limitMs = limitMs;
  }

  /** Whether a record has ever been older than the limit that was in force. */
  hasPassed({ sentMs }: Sent, nowMs: number): boolean {
    const periods = [...this.#past, { limitMs: this.#limitMs, untilMs: nowMs }];
    return periods.some(({ limitMs, untilMs }) => untilMs - sentMs >= limitMs);
  }
}

/** What was sent to a topic, and what its settings allow to go. It asks the product nothing. */
export class TopicModel {
  readonly name: string;
  readonly sent: Sent[] = [];
  readonly retention = new AgeLimit(Infinity);
  readonly tombstoneRetention = new AgeLimit(TOMBSTONE_MS);
  isCompacted = false;
  /** The newest record that an operator has deleted, or 0. */
  deletedSerial = 0;

  constructor(name: string) {
    this.name = name;
  }

  /** Whether the start of the log may have passed a record. */
  mayBeDeleted(record: Sent, nowMs: number): boolean {
    return record.serial <= this.deletedSerial || this.retention.hasPassed(record, nowMs);
  }

  /** Whether compaction may have removed a tombstone even if nothing has replaced it. */
  mayHaveExpired(record: Sent, nowMs: number): boolean {
    const hasPassed = this.tombstoneRetention.hasPassed(record, nowMs);
    return this.isCompacted && record.isTombstone && hasPassed;
  }

  /** Whether compaction may have removed a record because its key has a later one. */
  isReplaced(record: Sent): boolean {
    return this.isCompacted && this.sent.findLast(({ key }) => key === record.key) !== record;
  }
}

export function describeSent({ topic, partition, offset, key, isTombstone }: Sent): string {
  return `the ${isTombstone ? "tombstone" : "record"} of ${key} at ${topic}/${partition}@${offset}`;
}
