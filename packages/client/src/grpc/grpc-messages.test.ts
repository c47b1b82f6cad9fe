import fc from "fast-check";
import { expect, test } from "vitest";
import { GrpcMessages } from "./grpc-messages.ts";

function framed(message: Uint8Array, flag = 0, sizeBytes = message.length): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(sizeBytes, 1);
  return Buffer.concat([prefix, message]);
}

test("messages come whole, also empty ones, wherever their bytes are cut", () => {
  const messagesArbitrary = fc.array(fc.uint8Array({ maxLength: 20 }));
  fc.assert(
    fc.property(messagesArbitrary, fc.integer({ min: 1, max: 60 }), (sent, pieceBytes) => {
      const bytes = Buffer.concat(sent.map((message) => framed(message)));
      const received: Buffer[] = [];
      const messages = new GrpcMessages((message) => received.push(message));
      for (let at = 0; at < bytes.length; at += pieceBytes) {
        messages.push(bytes.subarray(at, at + pieceBytes));
      }
      bytes.fill(0);
      expect(received).toEqual(sent.map((message) => Buffer.from(message)));
    }),
  );
});

test.each([
  ["a compressed message", framed(Buffer.of(1), 1)],
  ["a message of over 16 MiB", framed(Buffer.of(), 0, 16 * 1024 * 1024 + 1)],
])("%s is refused by its prefix", (_name, bytes) => {
  expect(() => new GrpcMessages(() => {}).push(bytes)).toThrow("a response of");
});
