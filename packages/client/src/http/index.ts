// `@stratalog/client/fetch`: a client of the HTTP gateway, whose bundle imports nothing from Node.
export { CodedError, type ErrorCode } from "@stratalog/base";
export type { ExactTime, PointInTime } from "../core/public-time.ts";
export { PartialBatchError } from "../produce/core/partial-batch-error.ts";
export type { HttpRecord } from "./core/http-record.ts";
export { connect } from "./http-client.ts";
export type * from "./http-types.ts";
