import {
  type ConsumeRequest,
  type ConsumeResponse,
  encodeProduceParts,
  type Input,
  messageCodec,
  PROTOBUF_PACKAGE,
  type ProduceStreamRequest,
  type ProduceStreamResponse,
} from "@stratalog/protocol";

/** A streaming method that carries record batches in bulk. */
export interface BulkMethod<Request, Response> {
  readonly path: string;
  /** Whether a stream that ends early leaves in doubt what the broker has stored. */
  readonly isWrite: boolean;
  /** How long a connection without calls stays open. */
  readonly idleMs: number;
  /** The consecutive parts of a request's message. */
  encode(request: Request): readonly Uint8Array[];
  decode(message: Buffer): Response;
}

const produceResponses = messageCodec<ProduceStreamResponse>("ProduceStreamResponse");
const consumeRequests = messageCodec<ConsumeRequest>("ConsumeRequest");
const consumeResponses = messageCodec<ConsumeResponse>("ConsumeResponse");

/** Batches to a broker. */
export const PRODUCE_STREAM: BulkMethod<Input<ProduceStreamRequest>, ProduceStreamResponse> = {
  path: `/${PROTOBUF_PACKAGE}.ProduceService/ProduceStream`,
  isWrite: true,
  idleMs: 0,
  encode: encodeProduceParts,
  decode: (message) => produceResponses.decode(message),
};

/** Batches from a broker. */
export const CONSUME: BulkMethod<Input<ConsumeRequest>, ConsumeResponse> = {
  path: `/${PROTOBUF_PACKAGE}.FetchService/Consume`,
  isWrite: false,
  // Short replays follow each other, and should not each pay for a handshake.
  idleMs: 60_000,
  encode: (request) => [consumeRequests.encode(request)],
  decode: (message) => consumeResponses.decode(message),
};
