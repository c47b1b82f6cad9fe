import { parseAmount } from "@stratalog/base";

const MONTHS =
  "january february march april may june july august september october november december".split(
    " ",
  );
/** The zones that RFC 2822 names, in hours east of UTC. */
const ZONE_HOURS: Readonly<Record<string, number>> = {
  z: 0,
  ut: 0,
  utc: 0,
  gmt: 0,
  edt: -4,
  est: -5,
  cdt: -5,
  cst: -6,
  mdt: -6,
  mst: -7,
  pdt: -7,
  pst: -8,
};
const ZONE_NAME = Object.keys(ZONE_HOURS).join("|");

const WEEKDAY = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*[.,]* /;
/** As git prints a date: the year stands between the time and its zone. */
const YEAR_AFTER_CLOCK = /( \d\d?:[\d:]+)( \d{4})\b/;
/** A time of day with its zone, or the name of a zone alone. */
const CLOCK = new RegExp(
  String.raw`(?:(?:(?<=\d)t| )(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:\.(?<fraction>\d+))?)?` +
    String.raw`(?: ?(?<half>[ap])m)?|(?= ?(?:${ZONE_NAME})\b))(?: ?(?<zone>${ZONE_NAME})\b)?` +
    String.raw`(?: ?(?<sign>[+-])(?<zoneHour>[01]?\d)(?::?(?<zoneMinute>[0-5]\d))?\b)?`,
);
/** Days whose order of day and month is certain, with blanks between their parts. */
const DAYS = [
  /^(?<year>\d{4}) (?<month>\d\d?|[a-z]{3,})(?: (?<day>\d\d?))?$/,
  /^(?:(?<day>\d\d?) ?)?(?<month>[a-z]{3,}) ?(?<year>\d{4})$/,
  /^(?<month>[a-z]{3,}) (?<day>\d\d?) (?<year>\d{4})$/,
  /^(?<month>\d\d?) (?<day>1[3-9]|[23]\d) (?<year>\d{4}|[0-4]\d)$/,
  /^0?(?<month>\d\d?) 0?(?<day>\k<month>) (?<year>\d{4})$/,
];
/** 20260131120000, which as milliseconds lies after every record. */
const DATE_IN_DIGITS = /^(?:19|20)\d\d[01]\d[0-3]\d[0-2]\d[0-5]\d[0-5]\d$/;
/** Between 1980 and 2286. Seconds, microseconds and dates in digits lie outside. */
const LIKELY_MS_MIN = 315_532_800_000;
const LIKELY_MS_MAX = 1e13;

type TimeFields = Readonly<Record<string, string | undefined>>;

/**
 * Reads a time as milliseconds since 1970: `-1h`, such milliseconds, or a date that has one meaning.
 * A date without a zone is local. `Date.parse` is of no use: it reads 12.01.2024 as December, and
 * finds a date in "yesterday 5".
 */
export function parseTime(text: string, nowMs: number): number | undefined {
  const agoMs = text.startsWith("-") ? parseAmount("duration", text.slice(1)) : undefined;
  if (agoMs !== undefined) return nowMs - agoMs;
  if (/^\d{1,15}$/.test(text)) return DATE_IN_DIGITS.test(text) ? undefined : Number(text);
  // JavaScript's dates end with the zone's name in brackets.
  const plain = text
    .toLowerCase()
    .replace(/\s+/g, " ")
    .trim()
    .replace(WEEKDAY, "")
    .replace(/ \(.*\)$/, "")
    .replace(YEAR_AFTER_CLOCK, "$2$1");
  const rest = plain
    .replace(CLOCK, " ")
    .replace(/[ ,./-]+/g, " ")
    .trim();
  const day = DAYS.map((form) => form.exec(rest)?.groups).find((found) => found !== undefined);
  return day && timeOf(day, CLOCK.exec(plain)?.groups ?? {});
}

function timeOf(
  { year = "", month = "", day = "1" }: TimeFields,
  clock: TimeFields,
): number | undefined {
  const { hour = "0", minute = "0", second = "0", fraction = "0", half } = clock;
  const monthIndex = /\d/.test(month)
    ? Number(month) - 1
    : MONTHS.findIndex((name) => name.startsWith(month));
  const date = [Number(year.padStart(4, "20")), monthIndex, Number(day)] as const;
  // JavaScript turns 31 February into 3 March, and the year 24 into 1924.
  const midnight = new Date(Date.UTC(...date));
  if (midnight.getUTCMonth() !== monthIndex || midnight.getUTCFullYear() !== date[0])
    return undefined;
  if (half !== undefined && Number(hour) > 12) return undefined;
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (half === "p" ? 12 : 0);
  const time = [
    hours,
    Number(minute),
    Number(second),
    Number(fraction.padEnd(3, "0").slice(0, 3)),
  ] as const;
  if (time[1] > 59 || time[2] > 59 || hours * 3600 + time[1] * 60 + time[2] > 86_400)
    return undefined;
  const eastMinutes = zoneMinutesOf(clock);
  if (eastMinutes === undefined) return new Date(...date, ...time).getTime();
  return Date.UTC(...date, ...time) - eastMinutes * 60_000;
}

function zoneMinutesOf({ zone, sign, zoneHour, zoneMinute = "0" }: TimeFields): number | undefined {
  if (sign !== undefined) return Number(`${sign}1`) * (Number(zoneHour) * 60 + Number(zoneMinute));
  return zone === undefined ? undefined : (ZONE_HOURS[zone] ?? 0) * 60;
}

/** A local time with the name of its month: 12 January 2024 at 09:30:00 GMT+01:00. */
export function timeInWords(timestampMs: number): string {
  const date = new Date(timestampMs);
  if (Number.isNaN(date.getTime())) return `${timestampMs} ms after 1970`;
  const digits = { hour: "2-digit", minute: "2-digit", second: "2-digit" } as const;
  return date.toLocaleString("en-GB", {
    day: "numeric",
    month: "long",
    year: "numeric",
    ...digits,
    ...(timestampMs % 1000 === 0 ? {} : { fractionalSecondDigits: 3 }),
    timeZoneName: "longOffset",
  });
}

/** Whether a number was probably meant as milliseconds since 1970. */
export function isLikelyTime(timestampMs: number): boolean {
  return timestampMs <= 0 || (timestampMs >= LIKELY_MS_MIN && timestampMs < LIKELY_MS_MAX);
}

/** Says how a number is read as a time. */
export function unitText(timestampMs: number): string {
  return `${timestampMs} is read as milliseconds since 1970, which is ${timeInWords(timestampMs)}`;
}
