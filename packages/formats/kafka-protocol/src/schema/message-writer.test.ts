import { expect, it } from "vitest";
import { MessageWriter } from "./message-writer.ts";

it("keeps what is written where one buffer ends and the next begins", () => {
  const writer = new MessageWriter();
  const values = Array.from({ length: 50_000 }, (_, index) => index);
  for (const value of values) writer.int32(value);
  const bytes = Buffer.concat(writer.finish());
  expect(values.filter((value) => bytes.readInt32BE(value * 4) !== value)).toEqual([]);
});
