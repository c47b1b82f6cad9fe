import { CodedError } from "@stratalog/base";
import { deleteTopicsApi, KAFKA_ERRORS, NO_UUID, type ResponseTo } from "@stratalog/kafka-protocol";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { visibleTopicName } from "../visible-topic.ts";
import { answerEach, failure, type PartOutcome, outcomeOf, limitedBy } from "./resource-calls.ts";

type Deleted = ResponseTo<typeof deleteTopicsApi>["responses"][number];

/** A topic to delete: by name, or by id alone. */
interface Wanted {
  readonly name: string | null;
  readonly topicId: string;
}

/** Deletes topics by name or id. */
export const deleteTopicsHandler = kafkaHandler(
  deleteTopicsApi,
  "deleteTopic",
  async (request, call) => {
    const limited = limitedBy(call, request.timeoutMs);
    const startMs = call.clock.monotonicMs();
    const named = request.topicNames.map((name) => ({ name, topicId: NO_UUID }));
    const responses = await answerEach<Wanted, Deleted>([...named, ...request.topics], {
      key: ({ name, topicId }) => (topicId === NO_UUID ? `topic ${name}` : `id ${topicId}`),
      refuse: (wanted, error) => ({ ...wanted, ...failure(error, call) }),
      answer: (wanted) => deleteTopic(wanted, limited, call.clock.monotonicMs() - startMs),
    });
    return { responses };
  },
);

async function deleteTopic(
  { name, topicId }: Wanted,
  call: KafkaCall,
  spentMs: number,
): Promise<Deleted> {
  const { topics, metadata, access } = call.services;
  // Some clients send an empty name beside the id. A real one might be of another topic.
  if (topicId === NO_UUID ? name === null : Boolean(name)) {
    const error = new CodedError("INVALID_REQUEST", "a topic is deleted by its name or by its id");
    return { name, topicId, ...failure(error, call) };
  }
  if (name !== null && topicId === NO_UUID) {
    const isVisible = access.allows(call.principal, "describeTopic", name);
    const knownId = isVisible ? (metadata.image.topicIds.get(name) ?? NO_UUID) : NO_UUID;
    const outcome = await outcomeOf(topics.delete({ name }, call, spentMs), call);
    return { name, topicId: knownId, ...outcome };
  }
  const knownName = visibleTopicName(topicId, call) ?? null;
  const outcome = await outcomeOf(topics.delete({ topicId }, call, spentMs), call);
  return { name: knownName, topicId, ...aboutId(outcome) };
}

/** Kafka reports a missing topic as UNKNOWN_TOPIC_ID when the request named it by id. */
function aboutId(outcome: PartOutcome): PartOutcome {
  if (outcome.errorCode !== KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION) return outcome;
  return { ...outcome, errorCode: KAFKA_ERRORS.UNKNOWN_TOPIC_ID };
}
