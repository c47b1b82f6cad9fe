import { settingInWords } from "@stratalog/base";

/** A change with its values spelled out, so that a wrong unit shows: "... from 7 days to 30 ms". */
export function changeInWords(name: string, before: unknown, after: unknown): string {
  const [from, to] = [before, after].map((value) => settingInWords(name, String(value ?? "none")));
  return `${name} goes from ${from} to ${to}`;
}
