import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { nonNull } from "./non-null.ts";
import { json, withExactJson } from "./serde.ts";

class Money {
  cents = 5;
}

const exact = withExactJson(json());

it.each([
  [new Date(0), "a value of type Date"],
  [{ last: { at: new Date(0) } }, 'a value of type Date in "at" in "last"'],
  [[1, new Uint8Array(2)], 'a value of type Uint8Array in "1"'],
  [Buffer.from("a"), "a value of type Buffer"],
  [{ url: new URL("a:b") }, 'a value of type URL in "url"'],
  [new Money(), "a value of type Money"],
  [{ toJSON: () => 1 }, "an object with toJSON"],
  [{ total: () => 1 }, 'a value of type function in "total"'],
  [[undefined], 'a value of type undefined in "0"'],
])("refuses value %#, which JSON would change", (value, what) => {
  for (const serde of [exact, withExactJson(nonNull(json()))]) {
    expect(() => serde.serialize(value)).toThrow(`${what} would not come back from JSON`);
  }
});

it.each([[new Set([1])], [Promise.resolve()], [{ mean: Number.NaN }]])(
  "refuses value %#, which has no JSON",
  (value) => expect(() => exact.serialize(value)).toThrow("cannot be serialized as JSON"),
);

it.each([
  [{ list: [1, "é", null, true, {}], missing: undefined }],
  [Object.assign(Object.create(null), { a: 1 })],
  [runInNewContext("({ list: [{ a: 1 }] })")],
])("returns plain value %# as it was", (value) => {
  expect(exact.deserialize(Buffer.from(exact.serialize(value)))).toEqual(value);
});

it("leaves a serde alone that may restore the value", () => {
  const toDate = (value) => new Date(value);
  const validate = (value) => ({ value: toDate(value) });
  const serdes = [
    json({ "~standard": { version: 1, vendor: "test", validate } }),
    { ...json(), deserialize: (bytes) => toDate(json().deserialize(bytes)) },
  ];
  for (const serde of serdes.map(withExactJson)) {
    expect(serde.deserialize(Buffer.from(serde.serialize(new Date(7))))).toEqual(new Date(7));
  }
});
