import type { Readable } from "node:stream";

/** Splits a stream into messages whose header ends with the length of the rest, in 32 bits. */
export function onMessages(
  source: Readable,
  headerBytes: number,
  take: (message: Buffer) => void,
): void {
  let rest: Buffer = Buffer.alloc(0);
  source.on("data", (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= headerBytes) {
      const sizeBytes = headerBytes + rest.readUInt32BE(headerBytes - 4);
      if (rest.length < sizeBytes) return;
      take(rest.subarray(0, sizeBytes));
      rest = rest.subarray(sizeBytes);
    }
  });
}
