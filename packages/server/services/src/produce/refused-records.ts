import { CodedError } from "@stratalog/base";
import type { RecordFindings, RecordRules } from "@stratalog/record-batch";

/** A record that its topic refuses, by its place in the batch. */
export interface RecordFault {
  readonly index: number;
  readonly fault: "no-key" | "timestamp";
}

/** A batch is refused for some of its records. The others only shared the batch. */
export class RefusedRecords extends CodedError {
  /** Ascending by index. */
  readonly faults: readonly RecordFault[];

  constructor(topic: string, findings: RecordFindings, { times }: RecordRules) {
    const { keylessIndexes, untimelyIndexes } = findings;
    const faults = [
      ...keylessIndexes.map((index) => ({ index, fault: "no-key" }) as const),
      ...untimelyIndexes.map((index) => ({ index, fault: "timestamp" }) as const),
    ].toSorted((one, other) => one.index - other.index);
    const [keylessCount, untimelyCount] = [keylessIndexes.length, untimelyIndexes.length];
    const reasons = [
      keylessCount > 0 && "is compacted, so each record needs a key",
      untimelyCount > 0 &&
        `accepts timestamps from ${times?.earliestMs} to ${times?.latestMs} now, by its ` +
          "message.timestamp.before.max.ms and message.timestamp.after.max.ms",
    ];
    super("INVALID_REQUEST", `topic ${topic} ${reasons.filter(Boolean).join(", and ")}`, {
      details: {
        topic,
        recordIndex: faults[0]?.index ?? -1,
        ...(keylessCount > 0 && { keylessCount }),
        ...(untimelyCount > 0 && { untimelyCount, ...times }),
      },
    });
    this.faults = faults;
  }

  /** `CodedError` matches by fields, which every other error with a code has too. */
  static override [Symbol.hasInstance](value: unknown): value is RefusedRecords {
    return CodedError.is(value) && "faults" in value;
  }
}
