import { ByteBudget, machineClock } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { CallGuard } from "../sockets/call-guard.ts";
import { RequestDecoder } from "./request-decoder.ts";

function request(sizeBytes, sentBytes = sizeBytes) {
  const bytes = Buffer.alloc(5 + sentBytes, "abc");
  bytes.writeUInt32BE(sizeBytes, bytes.writeUInt8(0));
  return bytes;
}

function decoderWith({ roomBytes = 32_000_000, maxBytes = 16_000_000 } = {}) {
  const connection = new ByteBudget(roomBytes);
  const guard = new CallGuard({
    clock: machineClock,
    total: new ByteBudget(1e9),
    connection,
    reset: () => {},
  });
  return { connection, decoder: new RequestDecoder(guard, maxBytes) };
}

describe("RequestDecoder", () => {
  it("counts the memory of a request until it is complete", () => {
    const { decoder, connection } = decoderWith();
    expect(decoder.write(request(100).subarray(0, 30))).toEqual([]);
    expect(connection.usedBytes).toBe(105);
    expect(decoder.write(request(100).subarray(30))).toEqual([request(100)]);
    expect(connection.usedBytes).toBe(0);
  });

  it.each([
    { earlierBytes: 0, roomBytes: 32_000_000, heldBytes: 16_384 },
    { earlierBytes: 500_000, roomBytes: 32_000_000, heldBytes: 500_005 },
    { earlierBytes: 500_000, roomBytes: 1_000_000, heldBytes: 16_384 },
  ])(
    "reserves memory only for a busy stream with much room: %j",
    ({ earlierBytes, roomBytes, heldBytes }) => {
      const { decoder, connection } = decoderWith({ roomBytes });
      decoder.write(request(earlierBytes));
      decoder.write(request(500_000, 0));
      expect(connection.usedBytes).toBe(heldBytes);
    },
  );

  it.each([
    [{ maxBytes: 99 }, "Received message larger than max (100 vs 99)"],
    [{ roomBytes: 40 }, "incomplete requests have used up the buffer"],
  ])("refuses a request beyond %j, and discards what follows", (limits, message) => {
    const { decoder, connection } = decoderWith(limits);
    expect(() => decoder.write(request(100, 50))).toThrow(message);
    expect(decoder.write(request(60))).toEqual([]);
    expect(connection.usedBytes).toBe(0);
  });
});
