/** The compression codecs of a batch. All of them can be read, and all but snappy written. */
export type Compression = "none" | "gzip" | "snappy" | "lz4" | "zstd";

/** The attribute bits with the number of the codec. */
export const COMPRESSION_MASK = 0x07;

/** All codecs, in the order of their numbers. */
export const COMPRESSIONS: readonly Compression[] = ["none", "gzip", "snappy", "lz4", "zstd"];

/** The codecs that every client reads. A client that reads others must say so. */
export const FIRST_COMPRESSIONS: readonly Compression[] = ["none", "gzip", "zstd"];

/** The codec with this number; undefined when the format has none. */
export function compressionOf(number: number): Compression | undefined {
  return COMPRESSIONS[number];
}

/** The number of a codec in the attributes. */
export function compressionNumber(compression: Compression): number {
  return COMPRESSIONS.indexOf(compression);
}
