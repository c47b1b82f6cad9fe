import { CodedError, machineClock, present } from "@stratalog/base";
import type { Input, ProduceStreamRequest, ProduceStreamResponse } from "@stratalog/protocol";
import { beforeEach, describe, expect, it } from "vitest";
import type { ProduceBatch } from "./core/produce-batch.ts";
import type { Connection, StreamListener } from "../ports/transport.ts";
import { MESSAGE_BYTES, ProducerStream, type SentBatch } from "./producer-stream.ts";

const place = { topic: "orders", partition: 0 };

let written: Input<ProduceStreamRequest>[];
let broker: StreamListener<ProduceStreamResponse>;
let heard: unknown[];
let stream: ProducerStream;

/** A stream reads only the bytes of a batch, and notes the response time in its queue. */
function sent(sizeBytes: number): SentBatch {
  return { batch: { bytes: new Uint8Array(sizeBytes) } as ProduceBatch, queue: {} } as SentBatch;
}

const sizeOf = ({ batch }: SentBatch): number => batch.bytes.length;

beforeEach(() => {
  written = [];
  heard = [];
  const connection = {
    open: (_service: string, _method: string, listener: typeof broker) => {
      broker = listener;
      return {
        write: (message: Input<ProduceStreamRequest>) => {
          written.push(message);
          return true;
        },
        // A stream is cancelled when its producer is garbage collected, which may be after the test.
        cancel: () => {},
      };
    },
  };
  stream = new ProducerStream(connection as unknown as Connection, {
    clock: machineClock,
    messageBytes: MESSAGE_BYTES,
    listener: {
      onStored: (batch, offset) => heard.push([sizeOf(batch), offset]),
      onRefused: (batch, error) => heard.push([sizeOf(batch), "refused", error.code]),
      onUnanswered: (batch, error) => heard.push([sizeOf(batch), "unanswered", error.code]),
      onDrain: () => {},
      onEnd: (error) => heard.push(["end", error.code]),
    },
  });
});

function answer(index: number, baseOffset: number): void {
  const { correlation } = present(written[0]?.appends?.[index], "append");
  const results = [{ correlation, baseOffset, error: null }];
  broker.onMessage({ results } as unknown as ProduceStreamResponse);
}

describe("a produce stream", () => {
  it("does not treat its end as an answer to its batches", () => {
    for (const sizeBytes of [1, 2, 3]) stream.push(sent(sizeBytes), place);
    stream.flush();
    answer(1, 7);
    broker.onEnd(new CodedError("INVALID_REQUEST", "one of them"));
    expect(heard).toEqual([
      [2, 7],
      ["end", "INVALID_REQUEST"],
      [1, "unanswered", "INVALID_REQUEST"],
      [3, "unanswered", "INVALID_REQUEST"],
    ]);
  });

  it("recognises batches that the broker did not read", () => {
    for (const sizeBytes of [10, 5_000, 4_000]) stream.push(sent(sizeBytes), place);
    stream.flush();
    const details = { limitBytes: 4_096 };
    broker.onEnd(new CodedError("MESSAGE_TOO_LARGE", "larger than max", { details }));
    expect(heard.slice(1)).toEqual([
      [10, "unanswered", "MESSAGE_TOO_LARGE"],
      [5_000, "refused", "MESSAGE_TOO_LARGE"],
      [4_000, "unanswered", "MESSAGE_TOO_LARGE"],
    ]);
  });

  it("ignores the answer to an abandoned batch", () => {
    stream.push(sent(1), place);
    stream.push(sent(2), place);
    stream.flush();
    stream.abandon((each) => sizeOf(each) === 1, new CodedError("REQUEST_TIMED_OUT", "late"));
    answer(0, 7);
    answer(1, 8);
    expect(heard).toEqual([
      [1, "unanswered", "REQUEST_TIMED_OUT"],
      [2, 8],
    ]);
  });

  it("sends a large batch in a message of its own", () => {
    for (const sizeBytes of [10, MESSAGE_BYTES, 20]) stream.push(sent(sizeBytes), place);
    stream.flush();
    expect(written.map(({ appends }) => appends?.length)).toEqual([1, 1, 1]);
  });
});
