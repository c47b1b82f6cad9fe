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

/** Finds the broker that coordinates a group or a transactional id. */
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

async function find(key: string, keyType: number, call: KafkaCall): Promise<Answer> {
  const isTransaction = keyType === KEY_TYPE.transaction;
  if (!isTransaction && keyType !== KEY_TYPE.group) return refuseKeyType(keyType, call);
  const { services, listener } = call;
  try {
    const timeoutMs = Math.min(call.timeoutMs, SEARCH_MS_MAX);
    const service = isTransaction ? services.transactions : services.groups;
    const nodeId = await service.findCoordinator(key, { ...call, timeoutMs });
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
    const { code, message } = CodedError.from(error);
    if (isTransaction && (code === "INVALID_REQUEST" || code === "UNSUPPORTED_VERSION")) {
      return refuse("TRANSACTIONAL_ID_AUTHORIZATION_FAILED", message, call);
    }
    return failed(groupSearchErrorOf(error, call), message);
  }
}

function refuseKeyType(keyType: number, call: KafkaCall): Answer {
  if (keyType !== KEY_TYPE.share) {
    return refuse("INVALID_REQUEST", `there are no coordinators of type ${keyType}`, call);
  }
  const reason = "the state of share groups is in their partitions, and has no coordinator";
  return refuse("CLUSTER_AUTHORIZATION_FAILED", reason, call);
}

/**
 * The errors are chosen by what clients do with them: librdkafka ends its search at a denial alone,
 * and retries any other error until its timeout, without showing it.
 */
function refuse(error: KafkaError, reason: string, call: KafkaCall): Answer {
  call.logRefusal(reason);
  return failed(KAFKA_ERRORS[error], reason);
}

function failed(errorCode: number, errorMessage: string): Answer {
  return { errorCode, errorMessage, nodeId: -1, host: "", port: -1 };
}
