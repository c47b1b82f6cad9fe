import type { Codec, ConsumeOpen } from "@stratalog/protocol";
import { type Compression, COMPRESSIONS, FIRST_COMPRESSIONS } from "@stratalog/record-batch";
import type { ReadPartition, Services } from "@stratalog/services";

const CODECS: Readonly<Record<Codec, Compression>> = {
  CODEC_NONE: "none",
  CODEC_GZIP: "gzip",
  CODEC_SNAPPY: "snappy",
  CODEC_LZ4: "lz4",
  CODEC_ZSTD: "zstd",
};

/**
 * A recoded batch is sent uncompressed up to this size, and in gzip above it. Clients accept
 * messages of 16 MiB, and one message may hold the batches of several reads.
 */
const PLAIN_BYTES_MAX = 2 * 1024 * 1024;

/**
 * Returns a read function that recodes the batches that the client cannot read; undefined when the
 * client reads all. `codecs` is the client's list; an empty one stands for the default
 * codecs. `signal` aborts at the end of the stream.
 */
export function readerFor(
  services: Services,
  { codecs = [], sparseBatches = false }: Partial<ConsumeOpen>,
  signal: AbortSignal,
): ReadPartition | undefined {
  const compressions: readonly Compression[] =
    codecs.length === 0
      ? FIRST_COMPRESSIONS
      : // The client may be of a later release, with codecs that no broker of this one stores.
        ["none", "gzip", ...codecs.flatMap((codec) => CODECS[codec] ?? [])];
  const knowsCodecs = COMPRESSIONS.every((compression) => compressions.includes(compression));
  if (knowsCodecs && sparseBatches) return undefined;
  return (replica, request) =>
    services.recodedReads.read(replica, {
      ...request,
      compressions,
      needsDenseBatches: !sparseBatches,
      plainBytesMax: PLAIN_BYTES_MAX,
      signal,
    });
}
