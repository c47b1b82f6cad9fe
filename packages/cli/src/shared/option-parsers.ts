import { CodedError, measureOf, parseAmount, unitAdvice, withoutUnit } from "@stratalog/base";
import { InvalidArgumentError } from "commander";
import { durationAsFlag, parseDuration } from "./duration-text.ts";
import { isEncodingName } from "./encoding-name.ts";
import { LineSet } from "./line-set.ts";

/** A commander parser for a whole number in [min, max]. */
export function wholeNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (/^\d+$/.test(text) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`It must be an integer from ${min} to ${max}.`);
  };
}

/** Parses the number of a topic's partitions, up to the bound in docs/reference/limits.md. */
export const partitionCount = wholeNumber(1, 2_000);

/** Parses a replication factor. */
export const replicaCount = wholeNumber(1, 7);

/** A commander parser for a duration such as 90s, 30m, 2h or 7d, in milliseconds. */
export function duration(maxMs: number, minMs = 1_000): (text: string) => number {
  return (text) => {
    const durationMs = parseDuration(text);
    if (durationMs !== undefined && durationMs >= minMs && durationMs <= maxMs) return durationMs;
    const range = `from ${durationAsFlag(minMs)} to ${durationAsFlag(maxMs)}`;
    throw new InvalidArgumentError(`It must be a duration such as 90s, 30m or 2h, ${range}.`);
  };
}

/** Parses a size with its unit, such as 512MiB, in bytes. */
export function byteSize(text: string): number {
  const bytes = parseAmount("size", text);
  if (bytes !== undefined) return bytes;
  throw new InvalidArgumentError("It must be a size with its unit, such as 512MiB or 2GiB.");
}

/** Parses bytes per second, such as 10MB/s or 512KiB. A small b would be bits, and is refused. */
export function byteRate(text: string): number {
  const [, count, prefix, binary] =
    /^(\d+(?:\.\d+)?) ?(?:([kKMG])(i)?)?B?(?:\/s)?$/.exec(text) ?? [];
  const power = prefix === undefined ? 0 : "KMG".indexOf(prefix.toUpperCase()) + 1;
  const bytes = Math.round(Number(count) * (binary === undefined ? 1_000 : 1_024) ** power);
  if (Number.isSafeInteger(bytes) && bytes > 0) return bytes;
  throw new InvalidArgumentError("It must be a rate above 0, such as 500kB/s or 10MiB/s.");
}

/**
 * Splits the text of a repeatable option into its values, one per line. This lets one environment
 * variable hold several values. Commas cannot separate them, because a value may contain commas.
 */
export function valuesOf(text: string): readonly string[] {
  return text.replace(/\n$/, "").split("\n");
}

/** Collects a repeatable option. */
export function collect(text: string, previous: readonly string[] = []): readonly string[] {
  return [...previous, ...valuesOf(text)];
}

/** Collects `name=value` options in order; a name may repeat. */
export function collectPairs(
  text: string,
  previous: readonly (readonly [string, string])[] = [],
): readonly (readonly [string, string])[] {
  const pairs = valuesOf(text).map((pair): [string, string] => {
    const split = pair.indexOf("=");
    if (split <= 0) throw new InvalidArgumentError("It must be written name=value.");
    return [pair.slice(0, split), pair.slice(split + 1)];
  });
  return [...previous, ...pairs];
}

/** Collects `name=value` settings into one record, with durations and sizes as plain numbers. */
export function collectSetting(
  text: string,
  previous: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> {
  const pairs = collectPairs(text).map(([name, value]) => {
    const advice = unitAdvice(measureOf(name), value);
    if (advice === "") return [name, withoutUnit(name, value)] as const;
    // This has the code and the exit code of any other invalid setting.
    throw new CodedError("INVALID_CONFIG", `${name} cannot be "${value}"${advice}`);
  });
  return { ...previous, ...Object.fromEntries(pairs) };
}

/** Validates a comma-separated list of broker addresses. */
export function addressList(text: string): string {
  const wrong = text.split(",").find((address) => !/^\s*\S+:\d{1,5}\s*$/.test(address));
  if (wrong === undefined) return text;
  throw new InvalidArgumentError(
    `"${wrong}" is not a host:port address. Separate several addresses with commas.`,
  );
}

/** Validates the name of a text encoding. */
export function encodingName(text: string): string {
  if (isEncodingName(text)) return text;
  throw new InvalidArgumentError("Write utf-8, utf-16le, windows-1252, shift_jis, ... or binary.");
}

/** Validates a message id. An empty one is most likely a variable that was not set. */
export function messageId(text: string): string {
  if (text.trim() !== "") return text;
  throw new InvalidArgumentError("It is empty.");
}

/** Parses `--expect`. */
export function expectedRevision(text: string): number | "none" | "some" | "any" {
  if (text === "none" || text === "some" || text === "any") return text;
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new InvalidArgumentError("Write a revision, such as 4711, or none, some or any.");
}

/** Parses a list of line numbers. */
export function lineSet(text: string): LineSet {
  const lines = LineSet.parse(text);
  if (lines !== undefined) return lines;
  throw new InvalidArgumentError("Write numbers and ranges, such as 3,7-9,12-.");
}

/** Collects the values of `--partition`. */
export function addPartition(text: string, previous: readonly number[] = []): readonly number[] {
  return [...previous, ...valuesOf(text).map(wholeNumber(0, 9_999))];
}

/** Parses the number of a broker. */
export const brokerNumber = wholeNumber(1, 65_535);

/** Collects numbers of brokers, which may have commas between them. */
export function addBrokers(text: string, previous: readonly number[] = []): readonly number[] {
  return [...previous, ...text.split(",").map(brokerNumber)];
}

/** Parses `orders/3`. */
export function topicPartition(text: string): {
  readonly topic: string;
  readonly partition: number;
} {
  const [, topic, partition] = /^([^/]+)\/(\d{1,4})$/.exec(text) ?? [];
  if (topic !== undefined) return { topic, partition: Number(partition) };
  throw new InvalidArgumentError("Write the topic and the partition, as in orders/3.");
}

/** Validates a host name or an IP address. */
export function hostName(text: string): string {
  if (/^(?:[\w.-]+|[\da-f]*:[\da-f]*:[\da-f:.]+)$/i.test(text) && text !== "0.0.0.0") return text;
  throw new InvalidArgumentError(
    "Write a host name or address that other machines can reach, without a port.",
  );
}
