export {
  api,
  type Api,
  type RequestOf,
  type RequestTo,
  type ResponseOf,
  type ResponseTo,
} from "./api.ts";
export * from "./apis/index.ts";
export { KAFKA_ERRORS, type KafkaError } from "./error-codes.ts";
export {
  encodeResponse,
  hasFlexibleResponseHeader,
  readRequestHeader,
  readResponseHeader,
  type RequestHeader,
  writeRequestHeader,
} from "./headers.ts";
export { readBearerMessage, readPlainMessage } from "./sasl-messages.ts";
export { NO_UUID } from "./schema/kinds.ts";
export { MalformedMessage, MessageReader } from "./schema/message-reader.ts";
export { MessageWriter } from "./schema/message-writer.ts";
