import type { KafkaHandler } from "../handler.ts";
import {
  consumerGroupDescribeHandler,
  consumerGroupHeartbeatHandler,
} from "./consumer-group-handlers.ts";
import { findCoordinatorHandler } from "./find-coordinator-handler.ts";
import {
  deleteGroupsHandler,
  describeGroupsHandler,
  listGroupsHandler,
} from "./group-admin-handlers.ts";
import { joinGroupHandler } from "./join-group-handler.ts";
import { heartbeatHandler, leaveGroupHandler } from "./membership-handlers.ts";
import { offsetCommitHandler, offsetDeleteHandler } from "./offset-commit-handler.ts";
import { offsetFetchHandler } from "./offset-fetch-handler.ts";
import { syncGroupHandler } from "./sync-group-handler.ts";

/** The handlers of all APIs for groups. */
export const groupHandlers: readonly KafkaHandler[] = [
  findCoordinatorHandler,
  joinGroupHandler,
  syncGroupHandler,
  heartbeatHandler,
  leaveGroupHandler,
  offsetCommitHandler,
  offsetFetchHandler,
  offsetDeleteHandler,
  listGroupsHandler,
  describeGroupsHandler,
  deleteGroupsHandler,
  consumerGroupHeartbeatHandler,
  consumerGroupDescribeHandler,
];
