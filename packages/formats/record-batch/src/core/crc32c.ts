// CRC-32C (Castagnoli), reflected polynomial 0x82f63b78: the checksum of RecordBatch v2, frames and
// WAL batches. Slice-by-8: eight bytes per step with eight tables of 256 words, about 1 GB/s in
// plain JavaScript.

const POLYNOMIAL = 0x82f63b78;
const SLICES = 8;
const TABLE = createTables();

/** Table k starts at 256 × k, and holds the CRC step for each byte followed by k zero bytes. */
function createTables(): Int32Array {
  const tables = new Int32Array(SLICES * 256);
  for (let byte = 0; byte < 256; byte++) {
    let value = byte;
    for (let bit = 0; bit < 8; bit++) {
      value = (value & 1) === 1 ? (value >>> 1) ^ POLYNOMIAL : value >>> 1;
    }
    tables[byte] = value;
  }
  for (let slot = 256; slot < tables.length; slot++) {
    const previous = tables[slot - 256] ?? 0;
    tables[slot] = (previous >>> 8) ^ (tables[previous & 0xff] ?? 0);
  }
  return tables;
}

/** CRC-32C of `bytes[start, end)`. `seed` is the checksum of the preceding bytes. */
export type Crc32c = (bytes: Uint8Array, start: number, end: number, seed: number) => number;

/** CRC-32C in plain JavaScript, as an unsigned 32-bit number. */
export function crc32cPortable(
  bytes: Uint8Array,
  start: number,
  end: number,
  seed: number,
): number {
  const table = TABLE;
  let crc = ~seed;
  let position = start;
  // Callers pass a checked range, so no read below is undefined.
  for (const wordsEnd = end - 7; position < wordsEnd; position += 8) {
    const low =
      crc ^
      ((bytes[position] as number) |
        ((bytes[position + 1] as number) << 8) |
        ((bytes[position + 2] as number) << 16) |
        ((bytes[position + 3] as number) << 24));
    crc =
      (table[1792 + (low & 0xff)] as number) ^
      (table[1536 + ((low >>> 8) & 0xff)] as number) ^
      (table[1280 + ((low >>> 16) & 0xff)] as number) ^
      (table[1024 + (low >>> 24)] as number) ^
      (table[768 + (bytes[position + 4] as number)] as number) ^
      (table[512 + (bytes[position + 5] as number)] as number) ^
      (table[256 + (bytes[position + 6] as number)] as number) ^
      (table[bytes[position + 7] as number] as number);
  }
  for (; position < end; position++) {
    crc = (table[(crc ^ (bytes[position] as number)) & 0xff] as number) ^ (crc >>> 8);
  }
  return ~crc >>> 0;
}

/** `crc32c` of a few bytes, such as a header. Its result is signed, so V8 never allocates it. */
export function shortCrc32c(view: DataView, start: number, end: number, seed: number): number {
  let crc = ~seed;
  let position = start;
  for (; position + 4 <= end; position += 4) {
    const word = crc ^ view.getInt32(position, true);
    crc =
      (TABLE[768 + (word & 0xff)] as number) ^
      (TABLE[512 + ((word >>> 8) & 0xff)] as number) ^
      (TABLE[256 + ((word >>> 16) & 0xff)] as number) ^
      (TABLE[word >>> 24] as number);
  }
  for (; position < end; position++) {
    crc = (TABLE[(crc ^ view.getUint8(position)) & 0xff] as number) ^ (crc >>> 8);
  }
  return ~crc;
}

/** Below this size the call into native code costs more than it saves. */
const NATIVE_BYTES_MIN = 256;

let native: Crc32c | undefined;

/** Installs a faster implementation with the same results. */
export function useNativeCrc32c(implementation: Crc32c): void {
  native = implementation;
}

/**
 * CRC-32C of `bytes[start, end)`, an unsigned 32-bit number. `seed` is the checksum of the
 * preceding bytes, 0 at the beginning: `crc32c(b, 0, n, crc32c(a))` is the checksum of a followed
 * by b. Throws a RangeError for a range outside the array.
 */
export function crc32c(
  bytes: Uint8Array,
  start: number = 0,
  end: number = bytes.length,
  seed: number = 0,
): number {
  if (!(start >= 0 && start <= end && end <= bytes.length)) {
    throw new RangeError(`crc32c range [${start}, ${end}) of ${bytes.length} bytes`);
  }
  if (native !== undefined && end - start >= NATIVE_BYTES_MIN) {
    return native(bytes, start, end, seed);
  }
  return crc32cPortable(bytes, start, end, seed);
}

/**
 * The checksum of two ranges in a row, from the checksum of each. A checksum is a polynomial, and
 * each byte that follows multiplies it by x^8. The result is signed, like that of `shortCrc32c`.
 */
export function combineCrc32c(first: number, second: number, secondBytes: number): number {
  if (secondBytes >= FACTORS.length) return multiply(first, factorFor(secondBytes)) ^ second;
  const products = (PRODUCTS[secondBytes] ??= productsWith(factorFor(secondBytes)));
  let crc = second;
  for (let digit = 0; digit < 8; digit++) {
    crc ^= products[16 * digit + ((first >>> (4 * digit)) & 15)] as number;
  }
  return crc;
}

const FACTORS = createFactors(1_024);
/** A table for each size that has occurred, because a log of single events multiplies so often. */
const PRODUCTS = Array.from<Int32Array | undefined>({ length: FACTORS.length });

/** The products of a factor with each value of each of a checksum's eight hexadecimal digits. */
function productsWith(factor: number): Int32Array {
  return new Int32Array(8 * 16).map((_zero, at) => multiply((at & 15) << (4 * (at >> 4)), factor));
}

/** x^(8n) for each n below `count`. The highest bit stands for x^0. */
function createFactors(count: number): Int32Array {
  const factors = new Int32Array(count);
  for (let n = 0, factor = 1 << 31; n < count; n++) {
    factors[n] = factor;
    factor = (factor >>> 8) ^ (TABLE[factor & 0xff] as number);
  }
  return factors;
}

function factorFor(sizeBytes: number): number {
  if (sizeBytes < FACTORS.length) return FACTORS[sizeBytes] as number;
  const half = factorFor(sizeBytes >>> 1);
  return multiply(multiply(half, half), factorFor(sizeBytes & 1));
}

/** The product modulo the polynomial. It uses masks, because random bits mispredict branches. */
function multiply(left: number, right: number): number {
  let product = 0;
  for (let bits = left | 0, term = right; bits !== 0; bits <<= 1) {
    product ^= term & (bits >> 31);
    term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
  }
  return product;
}
