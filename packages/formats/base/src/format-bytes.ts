const UNITS = ["KiB", "MiB", "GiB", "TiB"];

/** A size as text: 512 B, 1.5 GiB. */
export function formatBytes(sizeBytes: number): string {
  const power = UNITS.findLastIndex((_, index) => sizeBytes >= 1024 ** (index + 1)) + 1;
  if (power === 0) return `${Math.round(sizeBytes)} B`;
  return `${(sizeBytes / 1024 ** power).toFixed(1)} ${UNITS[power - 1]}`;
}
