import { CodedError } from "@stratalog/base";
import { findCoordinatorApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { addressOn } from "../../leader-address.ts";
import { coordinatorErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";

const GROUP_KEY = 0;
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

/** Finds the broker that coordinates a group. Used by `groupHandlers`. */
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
  if (keyType !== GROUP_KEY) {
    return failed(KAFKA_ERRORS.UNSUPPORTED_VERSION, "transactions are not supported");
  }
  const { services, listener } = call;
  try {
    const timeoutMs = Math.min(call.timeoutMs, SEARCH_MS_MAX);
    const nodeId = await services.groups.findCoordinator(groupId, { ...call, timeoutMs });
    const address = addressOn(services.metadata.image.brokers.get(nodeId), listener);
    if (address === undefined) {
      const message = `broker ${nodeId} has no listener ${listener}`;
      return failed(KAFKA_ERRORS.COORDINATOR_NOT_AVAILABLE, message);
    }
    const { host, port } = address;
    return { errorCode: KAFKA_ERRORS.NONE, errorMessage: null, nodeId, host, port };
  } catch (error) {
    return failed(coordinatorErrorOf(error, call), CodedError.from(error).message);
  }
}

function failed(errorCode: number, errorMessage: string): Answer {
  return { errorCode, errorMessage, nodeId: -1, host: "", port: -1 };
}
