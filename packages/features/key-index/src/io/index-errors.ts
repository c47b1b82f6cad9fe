import { CodedError, decodeUtf8, SUBCODE } from "@stratalog/base";
import { ERASE_HEADER } from "@stratalog/record-batch";
import type { MisplacedKey } from "../core/index-settings.ts";
import type { KeyedRequest, KeyRevision } from "../ports/partition-keys.ts";

const SHOWN_BYTES_MAX = 100;

/** Maps the index of each condition that does not hold to its key's revision. */
type ActualRevisions = ReadonlyMap<number, KeyRevision>;

/** A batch was not stored, because some of its message ids are in the deduplication window. */
export class KnownMessageIds extends CodedError {
  /** Maps the index of each duplicate in the batch to the offset of the original. */
  readonly offsets: ReadonlyMap<number, number>;
  /** The conditions that fail too, so that one refusal tells the writer everything. */
  readonly failed: ActualRevisions;

  constructor(name: string, offsets: ReadonlyMap<number, number>, failed: ActualRevisions) {
    super("MESSAGE_ID_CONFLICT", `${name} has ${offsets.size} of these message ids already`);
    this.offsets = offsets;
    this.failed = failed;
  }

  /** Overridden because `CodedError` recognises instances by fields that all coded errors have. */
  static override [Symbol.hasInstance](value: unknown): value is KnownMessageIds {
    return CodedError.is(value) && "offsets" in value;
  }
}

export function indexNotReady(name: string, cause?: unknown): CodedError {
  return new CodedError("INDEX_NOT_READY", `the index of ${name} is catching up; retry`, { cause });
}

/** Turns a failed search of the runs into INDEX_NOT_READY. Passes undefined through. */
export function orNotReady<T>(name: string, search: Promise<T> | undefined) {
  return search?.catch((error: unknown) => {
    throw indexNotReady(name, error);
  });
}

/** A batch was not stored, because keys have other revisions. The message describes the first. */
export class FailedConditions extends CodedError {
  readonly failed: ActualRevisions;

  constructor(expected: KeyedRequest["expected"], failed: ActualRevisions) {
    const [actual = "none"] = failed.values();
    const words = (revision: typeof expected): string =>
      typeof revision === "number"
        ? `revision ${revision}`
        : `${revision === "none" ? "no" : "some"} events`;
    const message = `expected ${words(expected)}, but the key has ${words(actual)}; nothing was stored`;
    super("WRONG_EXPECTED_REVISION", message, {
      details: { expectedRevision: expected ?? "any", actualRevision: actual },
    });
    this.failed = failed;
  }

  static override [Symbol.hasInstance](value: unknown): value is FailedConditions {
    return CodedError.is(value) && value.code === "WRONG_EXPECTED_REVISION" && "failed" in value;
  }
}

/** The error for an erasure mark whose message id was stored with something else. */
export function idOfOtherRecord(name: string, offset: number): CodedError {
  const message =
    `this message id belongs to the record at offset ${offset} of ${name}, which is not an ` +
    "erasure of this key; nothing was erased. Give the erasure its own id";
  return new CodedError("MESSAGE_ID_CONFLICT", message);
}

/** Returns the beginning of a key as a string, for messages. */
export function shownKey(key: Uint8Array): string {
  return decodeUtf8(key.subarray(0, SHOWN_BYTES_MAX));
}

export function wrongPartition(
  name: string,
  { key, rightPartition }: Omit<MisplacedKey, "offset">,
  batch: Readonly<Record<"partition" | "partitionCount" | "misplacedCount", number>>,
): CodedError {
  const message =
    `${name} has a key index, and the key ${JSON.stringify(shownKey(key))} belongs to partition ` +
    `${rightPartition}: place keys by murmur2, as the SDK and Kafka's Java client do`;
  return new CodedError("WRONG_PARTITION", message, { details: { ...batch, rightPartition } });
}

/** The subcode makes the SDK ask again: this broker may be the last to hear of the setting. */
export function markNotAccepted(name: string): CodedError {
  const message =
    `${name} does not accept this erasure mark (a tombstone with the header ${ERASE_HEADER}): ` +
    "set erasure.ms on the topic, and send the mark with a producer or a stream";
  return new CodedError("INVALID_REQUEST", message, {
    details: { subcode: SUBCODE.settingMissing },
  });
}
