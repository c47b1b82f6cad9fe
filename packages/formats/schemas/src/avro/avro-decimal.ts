// A decimal is its unscaled number in two's complement, big-endian.
import type { Decimal } from "./avro-type.ts";

/** More than the largest precision needs. The time to print a number grows faster than its size. */
const DECIMAL_BYTES_MAX = 512;
const DECIMAL = /^(-?\d{1,1000})(?:\.(\d{1,1000}))?(?:[eE]([+-]?\d{1,3}))?$/;

/** Such as "-12.30". */
export function decimalText(bytes: Uint8Array, { scale }: Decimal): string {
  if (bytes.length > DECIMAL_BYTES_MAX) throw new Error("it has a decimal of too many digits");
  const unsigned = bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  const value = BigInt.asIntN(8 * bytes.length, unsigned);
  const digits = String(value < 0n ? -value : value).padStart(scale + 1, "0");
  const fraction = scale === 0 ? "" : `.${digits.slice(-scale)}`;
  return `${value < 0n ? "-" : ""}${digits.slice(0, digits.length - scale)}${fraction}`;
}

/** Undefined when the text is no number, or would lose digits. Default size: the smallest. */
export function decimalBytes(
  text: string,
  { precision, scale }: Decimal,
  size: number | undefined,
): Uint8Array | undefined {
  const [, whole, fraction = "", exponent = "0"] = DECIMAL.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const shift = scale + Number(exponent) - fraction.length;
  const [digits, factor] = [BigInt(whole + fraction), 10n ** BigInt(Math.abs(shift))];
  if (shift < 0 && digits % factor !== 0n) return undefined;
  const value = shift < 0 ? digits / factor : digits * factor;
  if (String(value).replace("-", "").length > precision) return undefined;
  let length = 1;
  while (BigInt.asIntN(8 * length, value) !== value) length++;
  if (size !== undefined && (size < length || size > DECIMAL_BYTES_MAX)) return undefined;
  const last = (size ?? length) - 1;
  return Uint8Array.from({ length: last + 1 }, (_, at) =>
    Number(BigInt.asUintN(8, value >> BigInt(8 * (last - at)))),
  );
}
