export {
  encodedResponse,
  methodAt,
  messageCodec,
  PROTOBUF_PACKAGE,
  reflectionDefinition,
  type ServiceName,
  type Contract,
  serverDefinition,
  serviceDefinition,
  sharedResponse,
  type WireServiceName,
} from "./definitions.ts";
export { createServiceClient, GRPC_MESSAGE_BYTES_MAX } from "./dial.ts";
export type * from "./gen/access.ts";
export type * from "./gen/admin.ts";
export type * from "./gen/archive.ts";
export type * from "./gen/calls.ts";
export type * from "./gen/error.ts";
export type * from "./gen/fetch.ts";
export type * from "./gen/groups.ts";
export type * from "./gen/metadata.ts";
export type {
  AppendResult,
  BatchAppend,
  ImportedJobs,
  ImportedQueue,
  ProduceRequest,
  ProduceStreamRequest,
  ProduceStreamResponse,
} from "./gen/produce.ts";
export type * from "./gen/queues.ts";
export type * from "./gen/results.ts";
export type * from "./gen/schedules.ts";
export type * from "./gen/record.ts";
export type * from "./gen/repairs.ts";
export type * from "./gen/scrub.ts";
export type * from "./gen/settings.ts";
export type * from "./gen/streams.ts";
export type * from "./gen/transactions.ts";
export { keepAlive } from "./keepalive.ts";
export { decodeGrpcRequest, SMALL_REQUEST_BYTES } from "./decode-grpc-request.ts";
export { deliveryMs, transferMs } from "./slow-line.ts";
export type { BidiMethod, Input, UnaryMethod } from "./method.ts";
export {
  sizeOfParts,
  encodeConsumeParts,
  encodeProduceParts,
  MESSAGE_PREFIX_BYTES,
  writeMessage,
} from "./message-parts.ts";
export { BROKER_HEADER, CLUSTER_HEADER } from "./call-headers.ts";
export { GrpcMessages } from "./grpc-messages.ts";
export { httpStatusError } from "./proxy-answer.ts";
export { reuseReads } from "./reused-reads.ts";
export {
  fromCallError,
  fromWireError,
  toCallStatus,
  toWireError,
} from "./status.ts";
export { isStreamed, STREAMED_REQUEST_BYTES_MAX } from "./streamed-methods.ts";
export { callUnary, type UnaryInvoke } from "./unary-call.ts";
export { acksFromWire, acksToWire } from "./wire-acks.ts";
export {
  checkCount,
  epochFromWire,
  invalidRequest,
  numberFromWire,
  offsetFromWire,
  safeInteger,
} from "./wire-number.ts";
export {
  recordFromWire,
  recordToWire,
} from "./wire-record.ts";
export { conditionsFromWire, expectedFromWire, expectedToWire } from "./wire-revision.ts";
export { formatListingCursor, parseListingCursor } from "./listing-cursor.ts";
