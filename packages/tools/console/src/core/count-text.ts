/** A whole number with commas between thousands. */
export function countText(count: number): string {
  return String(Math.round(count)).replace(/\B(?=(?:\d{3})+$)/g, ",");
}

/** "1 record", "2,000 records". */
export function plural(count: number, noun: string): string {
  return `${countText(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** The sum of one figure of each item; an unknown one counts as 0. */
export function totalOf<T>(items: readonly T[], figure: (item: T) => number | undefined): number {
  return items.reduce((sum, item) => sum + (figure(item) ?? 0), 0);
}
