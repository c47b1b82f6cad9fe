import { settingInWords } from "./amounts.ts";

/** A change with its values spelled out, so that a wrong unit shows: "... from 7 days to 30 ms". */
export function changeInWords(name: string, before: unknown, after: unknown): string {
  const [from, to] = [before ?? "none", after ?? "none"].map((value) =>
    settingInWords(name, typeof value === "string" ? value : JSON.stringify(value)),
  );
  return `${name} goes from ${from} to ${to}`;
}

/** The same for the retention that a new topic was given: "retention.ms is 6 minutes". */
export function retentionInWords(settings: Readonly<Record<string, string>> = {}): string[] {
  return Object.entries(settings)
    .filter(([name, value]) => name.includes("retention.") && Number(value) >= 0)
    .map(([name, value]) => `${name} is ${settingInWords(name, value)}`);
}

/** A new topic has nothing to lose yet, but a retention below a second was probably meant as days. */
export function briefRetentionWarning(
  topic: string,
  settings: Readonly<Record<string, string>> = {},
): string | undefined {
  const ms = Number(settings["retention.ms"]);
  if (!(ms > 0 && ms < 1_000)) return undefined;
  return `warning: topic ${topic} keeps its records for only ${ms} ms; for days, write ${ms}d`;
}
