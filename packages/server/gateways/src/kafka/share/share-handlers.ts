import type { KafkaHandler } from "../handler.ts";
import { shareGroupDescribeHandler, shareGroupHeartbeatHandler } from "./share-group-handlers.ts";
import {
  alterShareGroupOffsetsHandler,
  deleteShareGroupOffsetsHandler,
  describeShareGroupOffsetsHandler,
} from "./share-offsets-handlers.ts";
import { shareRecordHandlers } from "./share-record-handlers.ts";

/** The handlers of all APIs for share groups. */
export function shareHandlers(): readonly KafkaHandler[] {
  return [
    shareGroupHeartbeatHandler,
    shareGroupDescribeHandler,
    ...shareRecordHandlers(),
    describeShareGroupOffsetsHandler,
    alterShareGroupOffsetsHandler,
    deleteShareGroupOffsetsHandler,
  ];
}
