import { BatchBuilder, JoinedBatches } from "@stratalog/record-batch";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ConsumedRecord } from "./consumed-record.ts";
import { string } from "./serdes/serde.ts";

const NAMES = ["", "a", "ab", "é", "Ã©", "aé", "\uFEFFa", "\uFFFD", "😀", "a".repeat(70)];
const piece = fc.oneof(fc.constantFrom(...NAMES), fc.uint8Array({ maxLength: 2 }));
const field = fc.option(
  fc
    .array(piece, { maxLength: 3 })
    .map((all) => Buffer.concat(all.map((each) => Buffer.from(each)))),
);
const headers = fc.array(fc.record({ key: fc.constantFrom(...NAMES), value: field }));
const input = fc.record({ key: field, value: field, headers });

const textOf = (bytes) => bytes && new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);

test.each([Buffer, Uint8Array])(
  "kept records decode as TextDecoder does, from a $name",
  async (Bytes) => {
    const origin = { topic: "t", partition: 0, serdes: { key: undefined, value: string } };
    const property = fc.property(fc.array(input, { minLength: 1 }), (inputs) => {
      const builder = new BatchBuilder();
      for (const each of inputs) builder.append({ ...each, timestampMs: 1 });
      const bytes = Bytes.from(builder.build());
      const cursor = new JoinedBatches(bytes).cursorOver(0, bytes.length);
      const records = inputs.map(() => cursor.next() && new ConsumedRecord(origin, cursor));
      for (const [at, { key, value, headers }] of inputs.entries()) {
        const record = records[at];
        expect([record.keyText(), record.text()]).toEqual([key, value].map(textOf));
        if (value?.equals(Buffer.from(textOf(value))) === false)
          expect(() => record.value).toThrow("UTF-8");
        else expect(record.value).toBe(textOf(value));
        const lastOf = (name) =>
          textOf(headers.findLast((each) => each.key === name)?.value) ?? undefined;
        expect(NAMES.map((name) => record.header(name))).toEqual(NAMES.map(lastOf));
        expect(record.headers).toEqual(
          headers.map((each) => ({ ...each, value: each.value && Bytes.from(each.value) })),
        );
        expect(record.headers).toBe(record.headers);
      }
    });
    await fc.assert(property);
  },
);
