import { CodedError } from "@stratalog/base";
import {
  createTopicsApi,
  NO_UUID,
  type RequestOf,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { answerEach, DONE, failure, limitedBy } from "./resource-calls.ts";
import { SOURCE } from "./setting-codes.ts";

type Wanted = RequestOf<typeof createTopicsApi>["topics"][number];
type Created = ResponseTo<typeof createTopicsApi>["topics"][number];

/** Creates topics. */
export const createTopicsHandler = kafkaHandler(
  createTopicsApi,
  "createTopic",
  async (request, call) => {
    const limited = limitedBy(call, request.timeoutMs);
    const refuse = ({ name }: Wanted, error: unknown): Created => {
      return { name, topicId: NO_UUID, ...failure(error, call) };
    };
    const topics = await answerEach(request.topics, {
      key: ({ name }) => name,
      refuse: (wanted, error) => refuse(wanted, logged(error, wanted, call)),
      answer: async (wanted) => {
        try {
          return await create(wanted, request.validateOnly, limited);
        } catch (error) {
          return refuse(wanted, error);
        }
      },
    });
    return { topics };
  },
);

async function create(wanted: Wanted, isDryRun: boolean, call: KafkaCall): Promise<Created> {
  const { name, numPartitions, replicationFactor, configs } = wanted;
  const set = configs.flatMap((one) => (one.value === null ? [] : [[one.name, one.value]]));
  const created = await call.services.topics.create(
    {
      name,
      // -1 stands for the default.
      partitionCount: numPartitions === -1 ? undefined : numPartitions,
      replicationFactor: replicationFactor === -1 ? undefined : replicationFactor,
      placement: placementOf(wanted, call),
      config: Object.fromEntries(set),
      isDryRun,
    },
    call,
  );
  return {
    ...DONE,
    name,
    topicId: created.topicId ?? NO_UUID,
    numPartitions: created.partitionCount,
    replicationFactor: created.replicationFactor,
    configs: created.settings.map((setting) => {
      const [{ value, source }] = setting.values;
      return {
        name: setting.name,
        value,
        readOnly: false,
        configSource: SOURCE[source],
        isSensitive: false,
      };
    }),
  };
}

/** The brokers of each partition, in the order of the partitions. A request may have any order. */
function placementOf(wanted: Wanted, call: KafkaCall): readonly (readonly number[])[] | undefined {
  if (wanted.assignments.length === 0) return undefined;
  const sorted = wanted.assignments.toSorted((a, b) => a.partitionIndex - b.partitionIndex);
  if (sorted.every(({ partitionIndex }, index) => partitionIndex === index)) {
    return sorted.map(({ brokerIds }) => brokerIds);
  }
  const message = `replicas must be named once for each partition from 0 to ${sorted.length - 1}`;
  throw logged(new CodedError("INVALID_REPLICA_ASSIGNMENT", message), wanted, call);
}

/** Logs a refusal that the service does not see. */
function logged(error: CodedError, { name }: Wanted, call: KafkaCall): CodedError {
  const { principal, services } = call;
  services.topicRefusals.log({ action: "create", topic: name, principal }, error);
  return error;
}
