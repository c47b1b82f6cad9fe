const DAY = /^(\d{4}-\d\d)(?:-(\d\d)(?:[T ](.+))?)?$/;
const CLOCK = /^(\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?)(?: ?(?:(Z)|([+-]\d\d)(?::?(\d\d))?))?$/;

/**
 * Reads ISO 8601, with a `T` or a space before the time, as milliseconds since 1970. Returns
 * undefined for any other text, where `Date.parse` would guess: it reads 12.01.2024 as December,
 * and China's CST as America's. `defaultZone` applies to a text without a zone.
 */
export function parseIsoTime(text: string, defaultZone: "local" | "UTC"): number | undefined {
  const [, month, day = "01", clock = "00:00"] = DAY.exec(text.toUpperCase()) ?? [];
  const [, time, utc, zoneHours, zoneMinutes = "00"] = CLOCK.exec(clock) ?? [];
  if (month === undefined || time === undefined) return undefined;
  // JavaScript turns 31 February into 3 March.
  if (new Date(`${month}-${day}T00:00Z`).getUTCDate() !== Number(day)) return undefined;
  const named = zoneHours === undefined ? utc : `${zoneHours}:${zoneMinutes}`;
  const zone = named ?? (defaultZone === "UTC" ? "Z" : "");
  const timeMs = Date.parse(`${month}-${day}T${time.replace(",", ".")}${zone}`);
  return Number.isNaN(timeMs) ? undefined : timeMs;
}
