/** A number with commas: 12,345. */
export function formatCount(count: number): string {
  // The first call of `toLocaleString` loads the locale's data, which takes as long as thousands of records.
  return String(Math.round(count)).replace(/\B(?=(?:\d{3})+$)/g, ",");
}

/** A number of things: 1 record, 12,345 records. */
export function formatCounted(count: number, thing: string): string {
  return `${formatCount(count)} ${thing}${count === 1 ? "" : "s"}`;
}

/** A duration as text: 850 ms, 1.2 s. */
export function formatDuration(durationMs: number): string {
  return durationMs < 1000 ? `${Math.round(durationMs)} ms` : `${(durationMs / 1000).toFixed(1)} s`;
}

/** A rate as text: 12,345/s. */
export function formatRate(count: number, durationMs: number): string {
  return `${formatCount((count * 1000) / Math.max(1, durationMs))}/s`;
}

/** A longer time in its largest fitting unit: 40 s, 9 min, 3 h, 12 days. */
export function formatSpan(spanMs: number): string {
  const seconds = Math.round(spanMs / 1000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.round(seconds / 60)} min`;
  const hours = Math.round(seconds / 3_600);
  return hours < 72 ? `${hours} h` : `${Math.round(hours / 24)} days`;
}

const BAR_COLUMNS = 30;

/** Progress as a bar, a percentage and the counts. */
export function progressBar(done: number, total: number): string {
  const share = total === 0 ? 1 : Math.min(1, done / total);
  return `${shareBar(share, BAR_COLUMNS)}  ${formatCount(done)} of ${formatCount(total)}`;
}

/** A share from 0 to 1 as a bar and a percentage. */
export function shareBar(share: number, columns: number): string {
  const filled = Math.round(share * columns);
  const bar = "#".repeat(filled).padEnd(columns, ".");
  const percent = `${Math.floor(share * 100)}`.padStart(3);
  return `[${bar}] ${percent}%`;
}

/** A time in UTC, to the second. */
export function formatTime(time: Date): string {
  return time.toISOString().replace(/\.\d+Z$/, "Z");
}
