import * as fc from "fast-check";
import { expect, it } from "vitest";
import { countElements, layoutOf } from "./count-elements.ts";
import { methodAt } from "./definitions.ts";

const produce = methodAt("/stratalog.v1.ProduceService/Produce");
const renew = methodAt("/stratalog.v1.QueueService/Renew");
const count = (method, bytes, max = Infinity) =>
  countElements(layoutOf(method.requestName), Buffer.from(bytes), max);

it("counts each field of an inner message, and never looks into a value", () => {
  const value = produce.requestSerialize({ records: [{}, {}] });
  const records = [{ value, offset: 2 ** 45, headers: [{}, { key: "k" }] }, {}];
  expect(count(produce, produce.requestSerialize({ records, acks: -1 }))).toBe(2 * 5 + 2 * 2);
});

it("counts packed and unpacked numbers, skips unknown fields, and stops above the bound", async () => {
  await fc.assert(
    fc.property(fc.array(fc.maxSafeInteger()), fc.nat(12), (tokens, max) => {
      const [unknown, unpacked] = [Buffer.from("7a0220017d20012001", "hex"), Buffer.of(0x20, 1)];
      const bytes = Buffer.concat([unknown, renew.requestSerialize({ tokens }), unpacked]);
      expect(count(renew, bytes, max)).toBe(Math.min(tokens.length, max) + 1);
    }),
  );
});

it.each([
  ["a wrong wire type", "1800"],
  ["a wrong wire type", "12021a00"],
  ["a number that is too long", "108080808080000a0400001a00"],
])("refuses %s, behind which the decoder would find a record", (problem, hex) => {
  const bytes = Buffer.from(hex, "hex");
  expect(produce.requestDeserialize(bytes).records).toHaveLength(1);
  expect(() => count(produce, bytes)).toThrow(problem);
});
