const DAY = /^(\d{4}-\d\d)(?:-(\d\d)(?:[T ](.+))?)?$/;
const CLOCK = /^(\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?)(?: ?(?:(Z)|([+-]\d\d)(?::?(\d\d))?))?$/;

/**
 * Reads ISO 8601, with a `T` or a space before the time, as milliseconds since 1970. Returns
 * undefined for any other text, where `Date.parse` would guess: it reads 12.01.2024 as December,
 * and China's CST as America's. `defaultZone` applies to a text without a zone, which is otherwise
 * refused.
 */
export function parseIsoTime(text: string, defaultZone?: "local" | "UTC"): number | undefined {
  const [, month, day = "01", clock = "00:00"] = DAY.exec(text.toUpperCase()) ?? [];
  const [, time, utc, zoneHours, zoneMinutes = "00"] = CLOCK.exec(clock) ?? [];
  if (month === undefined || time === undefined) return undefined;
  // JavaScript turns 31 February into 3 March.
  if (new Date(`${month}-${day}T00:00Z`).getUTCDate() !== Number(day)) return undefined;
  const named = zoneHours === undefined ? utc : `${zoneHours}:${zoneMinutes}`;
  if (named === undefined && defaultZone === undefined) return undefined;
  const zone = named ?? (defaultZone === "UTC" ? "Z" : "");
  const timeMs = Date.parse(`${month}-${day}T${time.replace(",", ".")}${zone}`);
  return Number.isNaN(timeMs) ? undefined : timeMs;
}

/**
 * Whether a number that should be milliseconds since 1970 is in seconds. As seconds, these are the
 * years 2001 to 2286. As milliseconds, they are days between January and April 1970.
 */
export function looksLikeSeconds(time: number): boolean {
  return time < 1e10 && time >= 1e9;
}

/** A time in ISO 8601 and UTC, or its number if it lies beyond the range of dates. */
export function isoTextOf(timeMs: number): string {
  const text: string | null = new Date(timeMs).toJSON();
  return text ?? String(timeMs);
}

/**
 * The milliseconds since 1970 of a Date, a `Temporal.Instant` or a `Temporal.ZonedDateTime`;
 * undefined for any other value. `instanceof` would miss those of other realms and of polyfills,
 * and some builds of Node have no `Temporal`.
 */
export function exactTimeMs(value: unknown): number | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (Object.prototype.toString.call(value) === "[object Date]") return Number(value);
  const timeMs = "epochMilliseconds" in value ? value.epochMilliseconds : undefined;
  return typeof timeMs === "number" ? timeMs : undefined;
}

/**
 * The milliseconds since 1970 of an object that is meant as a time, or NaN. Beyond what
 * {@link exactTimeMs} reads, it takes the dates of other libraries, which convert to a number.
 */
export function timeMsOfObject(value: object): number {
  // `Number` would convert an empty list to 0.
  if (Array.isArray(value)) return Number.NaN;
  try {
    return exactTimeMs(value) ?? Number(value);
  } catch {
    // Temporal's times without a zone throw when they are converted to a number.
    return Number.NaN;
  }
}
