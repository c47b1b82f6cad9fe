const BYTE_UNITS = { TiB: 1024 ** 4, GiB: 1024 ** 3, MiB: 1024 ** 2, KiB: 1024 };
const TIME_UNITS = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1000 };

/** A setting's size or duration in the largest unit that divides it, such as " (64 MiB)", or "". */
export function readableAmount(name: string, value: unknown): string {
  if (typeof value !== "number" || value <= 0) return "";
  const isSize = /\.(?:bytes|size)\b/.test(name);
  if (!isSize && !name.endsWith(".ms")) return "";
  const unit = Object.entries(isSize ? BYTE_UNITS : TIME_UNITS).find(
    ([, size]) => value % size === 0,
  );
  return unit === undefined ? "" : ` (${value / unit[1]} ${unit[0]})`;
}
