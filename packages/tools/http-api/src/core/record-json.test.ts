import * as fc from "fast-check";
import { expect, it } from "vitest";
import { recordJson, serverEvent } from "./record-json.ts";

const texts = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.jsonValue().map((value) => JSON.stringify(value, undefined, 1)),
  fc.constantFrom('1,"deleted":true', "\uFEFF1", "a\r\n\r\ndata: b", ""),
);
const anyBytes = fc.oneof(
  fc.uint8Array(),
  texts.map((text) => Buffer.from(text)),
);
const place = { partition: 0, position: 1, timestamp: 2 };
const bytesOf = (text?: string, base64?: string) =>
  text === undefined ? Buffer.from(base64, "base64") : Buffer.from(text);

it("keeps every key, header and value exact, in one line of an event", async () => {
  await fc.assert(
    fc.property(anyBytes, anyBytes, texts, (keyBytes, valueBytes, name) => {
      const headers = [{ key: name, value: keyBytes }];
      const record = { ...place, keyBytes, valueBytes, headers };
      for (const format of ["json", "text", "base64"] as const) {
        const lines = serverEvent({ json: recordJson(record, format) }).split(/[\r\n]/);
        expect(lines.slice(1)).toEqual(["", ""]);
        const shown = JSON.parse(lines[0].slice("data: ".length));
        const [header] = shown.headers;
        expect(bytesOf(shown.key, shown.keyBase64)).toEqual(Buffer.from(keyBytes));
        expect([header.key, bytesOf(header.value, header.base64)]).toEqual([
          name,
          Buffer.from(keyBytes),
        ]);
        if ("value" in shown)
          expect(shown.value).toEqual(JSON.parse(Buffer.from(valueBytes).toString()));
        else expect(bytesOf(shown.text, shown.base64)).toEqual(Buffer.from(valueBytes));
      }
    }),
  );
});

it("an event has none of the characters at which Python splits lines", () => {
  const value = ["a\u0085b\u2028c\u2029", "\\\u2028"];
  const event = serverEvent({ json: JSON.stringify(value) });
  expect(event).toMatch(/^data: [ -~]+\n\n$/);
  expect(JSON.parse(event.slice("data: ".length))).toEqual(value);
});
