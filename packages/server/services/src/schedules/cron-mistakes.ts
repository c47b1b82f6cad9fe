/** Node takes these abbreviations for another place than one that they commonly name. */
const MISLEADING_ZONES: ReadonlyMap<string, string> = new Map([
  ["ART", "America/Argentina/Buenos_Aires"],
  ["AST", "America/Halifax"],
  ["BST", "Europe/London"],
  ["CST", "America/Chicago or Asia/Shanghai"],
  ["NST", "America/St_Johns"],
  ["SST", "Pacific/Pago_Pago"],
]);
/** These names stand for a fixed offset, although most of their area changes its clocks. */
const WINTER_ZONES: ReadonlyMap<string, string> = new Map([
  ["EST", "America/New_York"],
  ["MST", "America/Denver"],
]);
/** The other IANA names that have three letters. */
const SHORT_ZONES = new Set("CET EET GMT HST MET PRC ROC ROK UCT UTC WET".split(" "));
const WEEKDAYS = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

/** Recognizes the patterns of other schedulers, which would run at other times here. */
export function patternMistake(cron: string): string | undefined {
  const fields = cron.split(" ");
  const subject = `the cron pattern ${JSON.stringify(cron)}`;
  if (isFromEventBridge(fields)) {
    return (
      `${subject} seems to end with a year, as in AWS EventBridge, but six fields begin with ` +
      `the second here; write "${withFiveFields(fields)}", or replace ? with * if you do mean ` +
      "seconds"
    );
  }
  const weekdays = fields.at(-1) ?? "";
  if (fields.at(-3) !== "?" || weekdays === "1-7" || !/(^|,)[1-7]/.test(weekdays)) return undefined;
  return (
    `in ${subject}, weekday 1 is Monday, and not Sunday as in Quartz and AWS EventBridge; ` +
    `write the weekdays as names, which is ${withDayNames(weekdays)} for a pattern from there`
  );
}

/** Recognizes ambiguous names among the time zones that Node knows. */
export function zoneMistake(timeZone: string): string | undefined {
  const name = timeZone.toUpperCase();
  const mistake = (meaning: string, example: string): string =>
    `the time zone "${timeZone}" ${meaning}; use the IANA name of a place, such as ${example}`;
  const [, sign, hours] = /^ETC\/GMT([+-])([1-9]\d?)$/.exec(name) ?? [];
  if (sign !== undefined) return mistake(`is UTC${sign === "+" ? "-" : "+"}${hours}`, "Asia/Tokyo");
  const withSummer = WINTER_ZONES.get(name);
  if (withSummer !== undefined) return mistake("has no daylight saving time", withSummer);
  if (name.length !== 3 || SHORT_ZONES.has(name)) return undefined;
  const place = new Intl.DateTimeFormat("en-US", { timeZone }).resolvedOptions().timeZone;
  return mistake(
    `is an abbreviation that is read as ${place}`,
    MISLEADING_ZONES.get(name) ?? place,
  );
}

/** Translates a pattern from EventBridge. */
function withFiveFields(fields: readonly string[]): string {
  return [...fields.slice(0, 4), withDayNames(fields[4] ?? "")].join(" ").replace("?", "*");
}

/** Translates the weekdays of Quartz and EventBridge, where 1 is Sunday. */
function withDayNames(weekdays: string): string {
  return weekdays.replaceAll(/(?<=^|[,-])[1-7]/g, (day) => WEEKDAYS[Number(day) - 1] ?? day);
}

/** EventBridge requires a question mark as either the day of the month or the weekday. */
function isFromEventBridge(fields: readonly string[]): boolean {
  const [, , day, , weekday, year = ""] = fields;
  if (fields.length !== 6 || !year.startsWith("*")) return false;
  return (day === "?" || weekday === "?") && fields.filter((field) => field === "?").length === 1;
}
