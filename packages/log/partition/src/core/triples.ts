/** Three whole numbers, of which the first is a producer id. */
export type Triple = readonly [producerId: number, number, number];

const NUMBER_BYTES = 8;
const TRIPLE_BYTES = 3 * NUMBER_BYTES;

/** Big-endian doubles, which hold every safe integer. */
export function encodeTriples(triples: readonly Triple[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(triples.length * TRIPLE_BYTES));
  for (const [at, value] of triples.flat().entries()) view.setFloat64(at * NUMBER_BYTES, value);
  return new Uint8Array(view.buffer);
}

export function decodeTriples(bytes: Uint8Array): Triple[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return Array.from({ length: bytes.length / TRIPLE_BYTES }, (_, at): Triple => {
    const read = (field: number) => view.getFloat64(at * TRIPLE_BYTES + field * NUMBER_BYTES);
    return [read(0), read(1), read(2)];
  });
}
