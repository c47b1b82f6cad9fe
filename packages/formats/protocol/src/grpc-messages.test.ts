import * as fc from "fast-check";
import { expect, test } from "vitest";
import { GrpcMessages } from "./grpc-messages.ts";

function framed(message: Uint8Array): Buffer {
  const prefix = Buffer.of(0, 0, 0, 0, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

test.each(["whole", "in-blocks"] as const)(
  "%s: messages arrive wherever their bytes are cut",
  async (way) => {
    // Empty and small messages, and those that end around the border of a block.
    const sizes = fc.array(fc.tuple(fc.constantFrom(0, 16_375, 32_759), fc.nat(9)), {
      maxLength: 5,
    });
    const pieces = fc.oneof(fc.integer({ min: 1, max: 60 }), fc.integer({ min: 1, max: 70_000 }));
    await fc.assert(
      fc.property(sizes, pieces, (pairs, pieceBytes) => {
        const sent = pairs.map(([base, more], at) =>
          framed(Buffer.alloc(base + more, `message ${at}`)),
        );
        const bytes = Buffer.concat(sent);
        const received: Buffer[] = [];
        const messages = new GrpcMessages({
          admit: () => way,
          onMessage: (one) => received.push(one),
        });
        for (let at = 0; at < bytes.length; at += pieceBytes) {
          messages.push(bytes.subarray(at, at + pieceBytes));
        }
        bytes.fill(0);
        expect(received.map((one) => one.toString("hex"))).toEqual(
          sent.map((one) => one.toString("hex")),
        );
      }),
    );
  },
);
