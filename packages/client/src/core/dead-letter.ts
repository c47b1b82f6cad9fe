import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import type { RecordHeader } from "@stratalog/record-batch";

/** Where a record in a dead-letter topic came from, and why it is there. */
export interface DeadLetter {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The group whose handler failed; empty for a consumer without one. */
  readonly group: string;
  /** The last attempt's error, at most 1,000 characters. */
  readonly error: string;
  /** Code of the error; empty when it has none. */
  readonly code: string;
  /** How often the handler was called. */
  readonly attempts: number;
  /** When the last attempt failed, milliseconds since 1970. */
  readonly failedAtMs: number;
}

/** Begins the block of `dlq.*` headers, which follows the record's own headers. */
const TOPIC_HEADER = "dlq.topic";
const ERROR_LENGTH_MAX = 1_000;

/** The default dead-letter topic of a topic. */
export function deadLetterTopicOf(topic: string): string {
  return `${topic}.dlq`;
}

/** The consumer group whose committed offsets are the progress of a dead-letter topic's redrive. */
export function redriveGroupOf(topic: string): string {
  return `${topic}.redrive`;
}

/** Text and code of what a handler threw. */
export function describeFailure(error: unknown): Pick<DeadLetter, "error" | "code"> {
  const text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  const isCoded = error instanceof Error && "code" in error && typeof error.code === "string";
  return { error: text.slice(0, ERROR_LENGTH_MAX), code: isCoded ? String(error.code) : "" };
}

/** A record's headers, followed by those that describe its origin and the failure. */
export function withDeadLetterHeaders(
  headers: readonly RecordHeader[],
  letter: DeadLetter,
): readonly RecordHeader[] {
  const facts: readonly (readonly [string, string | number])[] = [
    [TOPIC_HEADER, letter.topic],
    ["dlq.partition", letter.partition],
    ["dlq.offset", letter.offset],
    ["dlq.group", letter.group],
    ["dlq.error", letter.error],
    ["dlq.code", letter.code],
    ["dlq.attempts", letter.attempts],
    ["dlq.failed.at", letter.failedAtMs],
  ];
  const own = headers.map(({ key, value }) => ({ key, value }));
  return [...own, ...facts.map(([key, value]) => ({ key, value: encodeUtf8(String(value)) }))];
}

/** Reads the `dlq.*` headers; undefined when they are missing or invalid. */
export function readDeadLetter(headers: readonly RecordHeader[]): DeadLetter | undefined {
  const first = blockStart(headers);
  if (first < 0) return undefined;
  const texts = new Map(
    headers
      .slice(first)
      .map(({ key, value }) => [key, value === null ? "" : decodeUtf8(value)] as const),
  );
  const text = (name: string): string => texts.get(name) ?? "";
  const count = (name: string): number => Number(texts.get(name) ?? Number.NaN);
  const letter: DeadLetter = {
    topic: text(TOPIC_HEADER),
    partition: count("dlq.partition"),
    offset: count("dlq.offset"),
    group: text("dlq.group"),
    error: text("dlq.error"),
    code: text("dlq.code"),
    attempts: count("dlq.attempts"),
    failedAtMs: count("dlq.failed.at"),
  };
  const numbers = [letter.partition, letter.offset, letter.attempts, letter.failedAtMs];
  const isWhole = numbers.every((each) => Number.isSafeInteger(each) && each >= 0);
  return isWhole && letter.topic !== "" ? letter : undefined;
}

/** The headers that the record had before it became a dead letter. */
export function originalHeaders(headers: readonly RecordHeader[]): readonly RecordHeader[] {
  const first = blockStart(headers);
  return first < 0 ? headers : headers.slice(0, first);
}

/**
 * Index at which the last block of `dlq.*` headers begins; −1 for none. A record that became a dead
 * letter twice has two blocks.
 */
function blockStart(headers: readonly RecordHeader[]): number {
  return headers.findLastIndex(({ key }) => key === TOPIC_HEADER);
}
