import type { KafkaHandler } from "../handler.ts";
import type { KafkaSettings } from "../kafka-settings.ts";
import { alterConfigsHandler, incrementalAlterConfigsHandler } from "./alter-configs-handlers.ts";
import { alterReplicaLogDirsHandler } from "./alter-replica-log-dirs-handler.ts";
import { createPartitionsHandler } from "./create-partitions-handler.ts";
import { createTopicsHandler } from "./create-topics-handler.ts";
import { deleteRecordsHandler } from "./delete-records-handler.ts";
import { deleteTopicsHandler } from "./delete-topics-handler.ts";
import { describeClusterHandler } from "./describe-cluster-handler.ts";
import { describeConfigsHandler } from "./describe-configs-handler.ts";
import { describeLogDirsHandler } from "./describe-log-dirs-handler.ts";
import { electLeadersHandler } from "./elect-leaders-handler.ts";
import { listConfigResourcesHandler } from "./list-config-resources-handler.ts";
import { offsetForLeaderEpochHandler } from "./offset-for-leader-epoch-handler.ts";
import {
  alterPartitionReassignmentsHandler,
  listPartitionReassignmentsHandler,
} from "./reassignment-handlers.ts";

/** The handlers of the APIs for administration. */
export function adminHandlers(settings: KafkaSettings): readonly KafkaHandler[] {
  return [
    createTopicsHandler,
    deleteTopicsHandler,
    createPartitionsHandler,
    deleteRecordsHandler,
    describeConfigsHandler(settings),
    alterConfigsHandler,
    incrementalAlterConfigsHandler,
    listConfigResourcesHandler,
    describeClusterHandler,
    describeLogDirsHandler,
    alterReplicaLogDirsHandler,
    alterPartitionReassignmentsHandler,
    listPartitionReassignmentsHandler,
    electLeadersHandler,
    offsetForLeaderEpochHandler,
  ];
}
