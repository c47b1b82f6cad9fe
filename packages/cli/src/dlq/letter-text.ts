import { inertLine } from "@stratalog/base";
import { type ConsumedRecord, type DeadLetter, originalHeaders } from "@stratalog/client";
import { shownBytes } from "../output/terminal-text.ts";
import { recordAsFields, recordAsJson } from "../records/record-text.ts";
import type { DecodedParts } from "../records/schemas/record-decoding.ts";

/** A dead letter as one line of JSON: the original record, its origin and the failure. */
export function letterAsJson(
  record: ConsumedRecord,
  letter: DeadLetter | undefined,
  decoded?: DecodedParts,
): string {
  const { topic, partition, offset } = record;
  const origin =
    letter === undefined
      ? null
      : {
          topic: letter.topic,
          partition: letter.partition,
          offset: String(letter.offset),
          group: letter.group,
        };
  const failure =
    letter === undefined
      ? null
      : {
          error: letter.error,
          code: letter.code,
          stack: letter.stack,
          attempts: letter.attempts,
          at: letter.failedAtMs,
        };
  const head = JSON.stringify({ topic, partition, offset: String(offset), origin, failure });
  return `${head.slice(0, -1)},"record":${recordAsJson(printedOf(record), decoded)}}`;
}

/** A dead letter as two lines of text: origin and failure, then the record. */
export function letterAsText(
  record: ConsumedRecord,
  letter: DeadLetter | undefined,
  decoded?: DecodedParts,
): string {
  // Further lines of a value are indented too, so that none passes for another letter.
  const text = recordAsFields(printedOf(record), decoded)
    .map(shownBytes)
    .join("\t")
    .replaceAll("\n", "\n  ");
  const place = `${record.partition}/${record.offset}`;
  if (letter === undefined) return `${place}  not a dead letter\n  ${text}`;
  const { topic, partition, offset, attempts, error, group, failedAtMs } = letter;
  const when = new Date(failedAtMs).toISOString();
  const who = group === "" ? "" : ` by ${group}`;
  const often = attempts === 1 ? "once" : `${attempts} times`;
  const why = error.replaceAll(/\s*\n\s*/g, " ");
  const failure = `${topic}/${partition} at ${offset}, tried ${often}${who}: ${why}`;
  return `${place}  ${when}  ${inertLine(failure)}\n  ${text}`;
}

/** The stack of a dead letter's error, as lines that are indented further than its record. */
export function stackLines(letter: DeadLetter | undefined): readonly string[] {
  return letter?.stack?.split("\n").map((line) => `    ${inertLine(line)}`) ?? [];
}

function printedOf(record: ConsumedRecord): Parameters<typeof recordAsJson>[0] {
  const { topic, partition, offset, timestamp, keyBytes: key, valueBytes: value } = record;
  const headers = originalHeaders(record.headers);
  return { topic, partition, offset, timestampMs: timestamp, key, value, headers };
}
