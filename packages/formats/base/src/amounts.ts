// Durations and sizes as people write them. The protocols carry only milliseconds and bytes.

/** What a number measures: milliseconds, bytes, or bytes per second. */
export type Measure = "duration" | "size" | "rate";

/** A unit's value and its spellings. The first two are for printing one of it and several. */
type Unit = readonly [value: number, one: string, ...others: string[]];

const DURATIONS: readonly Unit[] = [
  [86_400_000, "day", "days", "d", "D"],
  [3_600_000, "hour", "hours", "h", "H"],
  [60_000, "minute", "minutes", "min", "m"],
  [1_000, "second", "seconds", "s"],
  [1, "ms"],
];
const SIZES: readonly Unit[] = [
  [1024 ** 4, "TiB", "TiB", "Ti"],
  [1e12, "TB"],
  [1024 ** 3, "GiB", "GiB", "Gi"],
  [1e9, "GB"],
  [1024 ** 2, "MiB", "MiB", "Mi"],
  [1e6, "MB"],
  [1024, "KiB", "KiB", "Ki"],
  [1e3, "kB", "kB", "KB"],
  [1, "byte", "bytes", "B"],
];
const UNITS = { duration: DURATIONS, size: SIZES, rate: SIZES } as const;
/** Weeks and years are read but not printed, because 30 days is clearer than about 4.3 weeks. */
const READ_UNITS: Readonly<Record<Measure, readonly Unit[]>> = {
  ...UNITS,
  duration: [
    [365 * 86_400_000, "year", "years", "y", "Y"],
    [7 * 86_400_000, "week", "weeks", "w", "W"],
    ...DURATIONS,
  ],
};
const ADVICE = {
  duration: "a duration takes ms, s, m (minutes), h, d, w or y, as in 30d",
  size: "a size takes kB, MB, GB, TB, KiB, MiB, GiB or TiB, as in 10GiB",
  rate: "a rate takes kB, MB, GB, KiB, MiB or GiB, as in 10MB/s",
} as const;

/** What a setting or an option measures, by its name: `retention.ms`, `localRetentionBytes`. */
export function measureOf(name: string): Measure | undefined {
  if (/(?:\.ms|Ms)$/.test(name)) return "duration";
  if (name.endsWith(".bytes.per.second")) return "rate";
  return /(?:\.bytes|Bytes|\.buffer\.size)$/.test(name) ? "size" : undefined;
}

/**
 * Reads a number with a unit, such as 30d or 1.5 GiB. Undefined for any other text, and for what
 * has two meanings: 6M may be months, 10Mb may be bits, and 1.000 MB may be a thousand.
 */
export function parseAmount(measure: Measure | undefined, text: string): number | undefined {
  const [, count = "", name = "", perSecond] =
    /^(\d+(?:\.\d\d?)?)\s?([A-Za-z]+)(\/s)?$/.exec(text.trim()) ?? [];
  if (measure === undefined || (perSecond !== undefined && measure !== "rate")) return undefined;
  const [value] = READ_UNITS[measure].find((unit) => unit.includes(name)) ?? [];
  if (value === undefined) return undefined;
  const amount = value === 1 ? Number(count) : Math.round(Number(count) * value);
  return Number.isSafeInteger(amount) ? amount : undefined;
}

/** A setting's value as brokers take it. Text without a known unit is left for the setting's own check. */
export function withoutUnit(name: string, text: string): string {
  return String(parseAmount(measureOf(name), text) ?? text);
}

/** The end of an error message about a number with an unknown unit, or "" for any other text. */
export function unitAdvice(measure: Measure | undefined, text: string): string {
  const hasUnit = /^\s*\d[\d.,\s]*[a-z]/i.test(text);
  const isUnknown = measure !== undefined && hasUnit && parseAmount(measure, text) === undefined;
  return isUnknown ? `; ${ADVICE[measure]}` : "";
}

/** A setting's value for people: "30 ms", "7 days", "about 1.2 GiB", "unlimited". */
export function settingInWords(name: string, text: string): string {
  const measure = measureOf(name);
  const amount = Number(text);
  if (measure === undefined || text.trim() === "") return text;
  if (amount === -1 || amount >= Number.MAX_SAFE_INTEGER) return "unlimited";
  const unit = UNITS[measure].find(([value]) => value <= (amount === 0 ? 1 : amount));
  if (unit === undefined) return text;
  // 10 GB would otherwise be "about 9.3 GiB".
  const exact = UNITS[measure].find(
    ([value]) => amount >= value && amount % value === 0 && value > unit[0] / 2,
  );
  const [value, one, several = one] = exact ?? unit;
  const tenths = Math.round((amount * 10) / value);
  const about = tenths * value === amount * 10 ? "" : "about ";
  return `${about}${tenths / 10} ${tenths === 10 ? one : several}${measure === "rate" ? "/s" : ""}`;
}
