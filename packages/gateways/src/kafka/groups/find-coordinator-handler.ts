import { CodedError } from "@stratalog/base";
import { findCoordinatorApi, KAFKA_ERRORS, type KafkaError } from "@stratalog/kafka-protocol";
import { addressOn } from "../../leader-address.ts";
import { groupSearchErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";

const KEY_TYPE = { group: 0, transaction: 1, share: 2 } as const;
/** First version with a list of keys. */
const LIST_SINCE = 4;
/** Time to find a coordinator, which may have to be elected. Clients ask again after that. */
const SEARCH_MS_MAX = 1_000;

/** The coordinator of one key, or why there is none. */
interface Answer {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** Finds the broker that coordinates a group. */
export const findCoordinatorHandler = kafkaHandler(
  findCoordinatorApi,
  "findCoordinator",
  async (request, call) => {
    const { key, keyType, coordinatorKeys } = request;
    if (call.version < LIST_SINCE) {
      const answer = await find(key, keyType, call);
      return { ...answer, errorMessage: answer.errorMessage ?? "NONE" };
    }
    const coordinators = coordinatorKeys.map(async (each) => {
      return { key: each, ...(await find(each, keyType, call)) };
    });
    return { coordinators: await Promise.all(coordinators) };
  },
);

async function find(groupId: string, keyType: number, call: KafkaCall): Promise<Answer> {
  if (keyType !== KEY_TYPE.group) return refuseKeyType(keyType, call);
  const { services, listener } = call;
  try {
    const timeoutMs = Math.min(call.timeoutMs, SEARCH_MS_MAX);
    const nodeId = await services.groups.findCoordinator(groupId, { ...call, timeoutMs });
    if (!services.cluster.availability().isServing(nodeId)) {
      return failed(KAFKA_ERRORS.COORDINATOR_NOT_AVAILABLE, `broker ${nodeId} is fenced`);
    }
    const address = addressOn(services.metadata.image.brokers.get(nodeId), listener);
    if (address === undefined) {
      const message = `broker ${nodeId} has no listener ${listener}`;
      return failed(KAFKA_ERRORS.COORDINATOR_NOT_AVAILABLE, message);
    }
    const { host, port } = address;
    return { errorCode: KAFKA_ERRORS.NONE, errorMessage: null, nodeId, host, port };
  } catch (error) {
    return failed(groupSearchErrorOf(error, call), CodedError.from(error).message);
  }
}

/**
 * The errors are chosen by what clients do with them: librdkafka ends its search at these two
 * denials alone, and retries any other error until its timeout, without showing it.
 */
function refuseKeyType(keyType: number, call: KafkaCall): Answer {
  const refuse = (error: KafkaError, reason: string): Answer => {
    call.logRefusal(reason);
    return failed(KAFKA_ERRORS[error], reason);
  };
  switch (keyType) {
    case KEY_TYPE.transaction:
      return refuse(
        "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
        "transactions are not supported: leave transactional.id unset",
      );
    case KEY_TYPE.share:
      return refuse(
        "CLUSTER_AUTHORIZATION_FAILED",
        "the state of share groups is in their partitions, and has no coordinator",
      );
    default:
      return refuse("INVALID_REQUEST", `there are no coordinators of type ${keyType}`);
  }
}

function failed(errorCode: number, errorMessage: string): Answer {
  return { errorCode, errorMessage, nodeId: -1, host: "", port: -1 };
}
