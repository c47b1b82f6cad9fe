import type { ConsumedRecord, Stratalog } from "@stratalog/client";

export const START_MS = Date.UTC(2026, 0, 1);
export const MARKUP = `<img src=x onerror=console.error(1)></script>\u202e\0'; echo "$0" #`;
export const MARKUP_SHOWN = MARKUP.replace("\u202e\0", "‹U+202E›‹U+0000›");

export const numbers = (length: number, first = 0): number[] =>
  Array.from({ length }, (_, index) => first + index);

export async function stored(log: Stratalog, topic: string): Promise<ConsumedRecord[]> {
  const records: ConsumedRecord[] = [];
  for await (const record of log.replay({ topic })) records.push(record);
  return records;
}

export function letterHeaders(
  topic: string,
  offset: number,
  error: string,
): Record<string, string> {
  const failure = {
    topic,
    partition: offset % 3,
    offset,
    error,
    attempts: 1,
    "failed.at": START_MS,
  };
  return Object.fromEntries(
    Object.entries(failure).map(([name, value]) => [`dlq.${name}`, `${value}`]),
  );
}
