import { decodeUtf8, encodeUtf8, isError } from "@stratalog/base";
import { ERASE_HEADER, type RecordHeader } from "@stratalog/record-batch";
import { chainStack, errorText } from "../../core/error-chain.ts";

/** Where a record in a dead-letter topic came from, and why it failed. */
export interface DeadLetter {
  /** The topic of the original record. */
  readonly topic: string;
  /** The partition of the original record. */
  readonly partition: number;
  /** The offset of the original record. */
  readonly offset: number;
  /** The consumer group whose handler failed, or an empty string if the consumer had no group. */
  readonly group: string;
  /** The error of the last attempt, cut to 1,000 characters. */
  readonly error: string;
  /** The error's code, or an empty string if it had none. */
  readonly code: string;
  /**
   * The stack traces of the error and its causes, each cut to 2,000 characters. It is missing if
   * the dead letter had no room for it, or was stored without it.
   */
  readonly stack?: string | undefined;
  /** How many times the handler was called. */
  readonly attempts: number;
  /** When the last attempt failed, in milliseconds since 1970. */
  readonly failedAtMs: number;
}

/** Begins the block of `dlq.*` headers, which follows the record's own headers. */
const TOPIC_HEADER = "dlq.topic";
const ERROR_LENGTH_MAX = 1_000;
const STACK_HEADER = "dlq.stack";
const STACK_LENGTH_MAX = 2_000;

/** Returns the name of a topic's default dead-letter topic, `<topic>.dlq`. */
export function deadLetterTopicOf(topic: string): string {
  return `${topic}.dlq`;
}

/** Returns the name of the consumer group that tracks the redrive of a dead-letter topic. */
export function redriveGroupOf(topic: string): string {
  return `${topic}.redrive`;
}

/** Text, code and stack of what a handler threw. */
export function describeFailure(error: unknown): Pick<DeadLetter, "error" | "code" | "stack"> {
  const text = isError(error) ? `${error.name}: ${error.message}` : errorText(error);
  const isCoded = isError(error) && "code" in error && typeof error.code === "string";
  return {
    error: text.slice(0, ERROR_LENGTH_MAX),
    code: isCoded ? String(error.code) : "",
    stack: chainStack(error, STACK_LENGTH_MAX),
  };
}

/** A record's headers, followed by those that describe its origin and the failure. */
export function withDeadLetterHeaders(
  headers: readonly RecordHeader[],
  letter: DeadLetter,
): readonly RecordHeader[] {
  const added: readonly (readonly [string, string | number])[] = [
    [TOPIC_HEADER, letter.topic],
    ["dlq.partition", letter.partition],
    ["dlq.offset", letter.offset],
    ["dlq.group", letter.group],
    ["dlq.error", letter.error],
    ["dlq.code", letter.code],
    ["dlq.attempts", letter.attempts],
    ["dlq.failed.at", letter.failedAtMs],
    ...(letter.stack === undefined ? [] : [[STACK_HEADER, letter.stack] as const]),
  ];
  const own = withoutErasure(headers).map(({ key, value }) => ({ key, value }));
  return [...own, ...added.map(([key, value]) => ({ key, value: encodeUtf8(String(value)) }))];
}

/**
 * Parses the `dlq.*` headers of a dead letter. Returns undefined if they are missing or invalid.
 */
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
    ...(texts.has(STACK_HEADER) && { stack: text(STACK_HEADER) }),
  };
  const numbers = [letter.partition, letter.offset, letter.attempts, letter.failedAtMs];
  const isWhole = numbers.every((each) => Number.isSafeInteger(each) && each >= 0);
  return isWhole && letter.topic !== "" ? letter : undefined;
}

/** Returns the headers that a record had before it became a dead letter. */
export function originalHeaders(headers: readonly RecordHeader[]): readonly RecordHeader[] {
  const first = blockStart(headers);
  return first < 0 ? headers : withoutErasure(headers.slice(0, first));
}

/** A copy of an erasure mark would erase again, and then also what its key has stored since. */
function withoutErasure(headers: readonly RecordHeader[]): readonly RecordHeader[] {
  return headers.filter(({ key }) => key !== ERASE_HEADER);
}

/**
 * Index at which the last block of `dlq.*` headers begins; −1 for none. A record that became a dead
 * letter twice has two blocks.
 */
function blockStart(headers: readonly RecordHeader[]): number {
  return headers.findLastIndex(({ key }) => key === TOPIC_HEADER);
}
