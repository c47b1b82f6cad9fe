import { decodeUtf8Strict, encodeBase64, encodeUtf8, looksBinary } from "@stratalog/base";
import { ATTEMPTS_HEADER, BACKOFF_HEADER, PRIORITY_HEADER } from "@stratalog/record-batch";
import type { ScheduleRequest } from "@stratalog/services";

const OPTION_OF_HEADER = new Map([
  [PRIORITY_HEADER, "priority"],
  [ATTEMPTS_HEADER, "attempts"],
  [BACKOFF_HEADER, "backoffMs"],
]);

/**
 * A schedule's options as a file has them, without its name. Two schedules have equal options
 * exactly if they are the same, apart from the position of the headers that options stand for.
 */
export function scheduleOptions(schedule: ScheduleRequest): Record<string, unknown> {
  const { cron, timeZone, everyMs, job } = schedule;
  const all = job.headers.map(({ key, value }) => ({ key, value: written(value) }));
  const isOnly = (name: string): boolean => all.filter(({ key }) => key === name).length === 1;
  const isOption = ({ key, value }: (typeof all)[number]): boolean =>
    OPTION_OF_HEADER.has(key) && isOnly(key) && String(Number(value)) === value;
  const own = all.filter((header) => !isOption(header));
  // An object would put names such as "7" first, and cannot have a name twice.
  const fitsMap = own.every(({ key }) => isOnly(key) && /^\D/.test(key));
  const headers = fitsMap ? Object.fromEntries(own.map(({ key, value }) => [key, value])) : own;
  const options = [
    ...Object.entries({
      cron,
      timeZone,
      everyMs,
      key: written(job.key),
      value: written(job.value),
    }),
    ["headers", own.length === 0 ? undefined : headers],
    ...all.filter(isOption).map(({ key, value }) => [OPTION_OF_HEADER.get(key), Number(value)]),
  ];
  return Object.fromEntries(options.filter(([, value]) => value !== undefined && value !== null));
}

function written(bytes: Uint8Array | null): string | { readonly base64: string } | null {
  if (bytes === null) return null;
  const text = looksBinary(bytes) ? undefined : decodeUtf8Strict(bytes);
  // Decoding may drop a byte order mark.
  const isExact = text !== undefined && encodeUtf8(text).length === bytes.length;
  return isExact ? text : { base64: encodeBase64(bytes) };
}
