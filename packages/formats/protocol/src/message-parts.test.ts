import { Writable } from "node:stream";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { messageCodec } from "./definitions.ts";
import type { ConsumeResponse } from "./gen/fetch.ts";
import type { ProduceStreamRequest } from "./gen/produce.ts";
import { encodeConsumeParts, encodeProduceParts, writeMessage } from "./message-parts.ts";

const codec = messageCodec<ProduceStreamRequest>("ProduceStreamRequest");

describe("encodeProduceParts", () => {
  it("encodes any appends like the codec", async () => {
    const append = fc.record(
      {
        correlation: fc.nat(),
        topic: fc.string({ maxLength: 200 }),
        partition: fc.nat(),
        batch: fc.uint8Array({ maxLength: 400 }).map((bytes) => Buffer.from(bytes)),
        acks: fc.constantFrom("ACKS_ALL" as const, "ACKS_LEADER" as const),
        expectedOffset: fc.nat(),
        timeoutMs: fc.nat(),
        topicId: fc.string({ maxLength: 36 }),
      },
      { requiredKeys: ["correlation", "batch"] },
    );
    await fc.assert(
      fc.property(fc.array(append, { maxLength: 4 }), (appends) => {
        const decoded = codec.decode(Buffer.concat(encodeProduceParts({ appends })));
        expect(decoded).toEqual(codec.decode(codec.encode({ appends })));
      }),
    );
  });

  it("leaves a batch where it is", () => {
    const batch = new Uint8Array(300_000);
    const parts = encodeProduceParts({ appends: [{ correlation: 1, topic: "t", batch }] });
    expect(parts).toContain(batch);
    expect(codec.decode(Buffer.concat(parts)).appends[0]?.batch).toHaveLength(batch.length);
  });
});

describe("encodeConsumeParts", () => {
  const pushCodec = messageCodec<ConsumeResponse>("ConsumeResponse");

  it("encodes any pushes like the codec, and leaves their batches where they are", async () => {
    const batch = fc.uint8Array({ maxLength: 400, size: "max" }).map((bytes) => Buffer.from(bytes));
    const push = fc.record(
      {
        subscription: fc.nat(),
        generation: fc.nat(),
        batches: fc.array(batch, { maxLength: 4 }),
        nextOffset: fc.maxSafeNat(),
        highWatermark: fc.maxSafeNat(),
        error: fc.record({ message: fc.string() }),
      },
      { requiredKeys: [] },
    );
    await fc.assert(
      fc.property(fc.array(push, { maxLength: 4 }), (pushes) => {
        const parts = encodeConsumeParts({ pushes });
        const decoded = pushCodec.decode(Buffer.concat(parts));
        expect(decoded).toEqual(pushCodec.decode(pushCodec.encode({ pushes })));
        for (const each of pushes.flatMap(({ batches = [] }) => batches)) {
          expect(parts).toContain(each);
        }
      }),
    );
  });

  it("does the same with blocks", () => {
    const blocks = [Buffer.alloc(200, 1), Buffer.alloc(3, 2)];
    const pushes = [{ subscription: 1, blocks, plainBytes: 900 }, { batches: [Buffer.of(3)] }];
    const parts = encodeConsumeParts({ pushes });
    const decoded = pushCodec.decode(Buffer.concat(parts));
    expect(decoded).toEqual(pushCodec.decode(pushCodec.encode({ pushes })));
    for (const block of blocks) expect(parts).toContain(block);
  });
});

describe("writeMessage", () => {
  it.each([
    { sizeBytes: 2_048, chunkCount: 1 },
    { sizeBytes: 2_049, chunkCount: 3 },
  ])("writes $sizeBytes bytes in $chunkCount chunk(s)", async ({ sizeBytes, chunkCount }) => {
    const chunks: Buffer[] = [];
    const stream = new Writable({
      writev(written, done) {
        for (const { chunk } of written) chunks.push(chunk);
        done();
      },
    });
    const parts = [Buffer.of(1, 2), Buffer.alloc(sizeBytes - 2, 3)];
    const reportedBytes = await new Promise((resolve) => {
      writeMessage(stream, parts, (_error, bytes) => resolve(bytes));
    });
    expect(reportedBytes).toBe(sizeBytes);
    expect(chunks).toHaveLength(chunkCount);
    const prefix = Buffer.of(0, 0, 0, sizeBytes >> 8, sizeBytes & 0xff);
    expect(Buffer.concat(chunks)).toEqual(Buffer.concat([prefix, ...parts]));
  });
});
