import { describeClusterApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { addressOn } from "../../leader-address.ts";
import { authorizedOperations } from "../access/authorized-operations.ts";
import { kafkaHandler } from "../handler.ts";
import { failure } from "./resource-calls.ts";

/** Kafka's endpoint type for brokers. The type for controllers is not served. */
const BROKERS = 1;

/** Lists the unfenced brokers, with their addresses on the client's listener. */
export const describeClusterHandler = kafkaHandler(
  describeClusterApi,
  "findBrokers",
  (request, call) => {
    const { endpointType } = request;
    const none = { endpointType, clusterId: "", brokers: [] };
    if (endpointType !== BROKERS) {
      const errorMessage = "this is the address of a broker";
      call.logRefusal(`a client asked for endpoints of type ${endpointType}: ${errorMessage}`);
      return { ...none, errorCode: KAFKA_ERRORS.MISMATCHED_ENDPOINT_TYPE, errorMessage };
    }
    try {
      const { clusterId = "", brokers } = call.services.cluster.describe(call);
      const availability = call.services.cluster.availability();
      return {
        errorCode: KAFKA_ERRORS.NONE,
        endpointType,
        clusterId,
        // This broker names itself, since every broker forwards requests to the real controller.
        controllerId: call.services.brokerId,
        brokers: brokers.flatMap(({ registration }) => {
          const address = addressOn(registration, call.listener);
          if (address === undefined || !availability.isServing(registration.brokerId)) return [];
          const { host, port } = address;
          return [{ brokerId: registration.brokerId, host, port, rack: registration.rack ?? null }];
        }),
        ...(request.includeClusterAuthorizedOperations && {
          clusterAuthorizedOperations: authorizedOperations(call, "cluster"),
        }),
      };
    } catch (error) {
      return { ...none, ...failure(error, call) };
    }
  },
);
