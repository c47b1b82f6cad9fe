import type { MemberId } from "@stratalog/base";
import {
  KAFKA_ERRORS,
  offsetFetchApi,
  type RequestOf,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import type { GroupOffset } from "@stratalog/services";
import { distinct } from "../distinct.ts";
import { coordinatorErrorOf, groupErrorOf } from "../error-codes.ts";
import { type KafkaCall, kafkaHandler } from "../handler.ts";

type Topics = RequestOf<typeof offsetFetchApi>["topics"];
type FetchedTopics = NonNullable<ResponseTo<typeof offsetFetchApi>["topics"]>;

/** First version with an error for the whole group. */
const GROUP_ERROR_SINCE = 2;
/** First version with a list of groups. */
const LIST_SINCE = 8;

/** Returns the committed offsets of groups. */
export const offsetFetchHandler = kafkaHandler(
  offsetFetchApi,
  "fetchOffsets",
  async (request, call) => {
    const { requireStable } = request;
    if (call.version < LIST_SINCE) {
      const query = { groupId: request.groupId, topics: request.topics, requireStable };
      const { topics, errorCode } = await fetchGroup(query, call);
      if (call.version >= GROUP_ERROR_SINCE || errorCode === KAFKA_ERRORS.NONE) {
        return { topics, errorCode };
      }
      // These versions have no field for the group's error, so each partition carries it.
      return { topics: failedTopics(request.topics, errorCode) };
    }
    const groups = distinct(request.groups, ({ groupId }) => groupId).map(async (group) => {
      return { groupId: group.groupId, ...(await fetchGroup({ ...group, requireStable }, call)) };
    });
    return { groups: await Promise.all(groups) };
  },
);

/**
 * The request for one group's offsets. Only members whose partitions the coordinator assigns send
 * their id and epoch.
 */
interface WantedGroup {
  readonly groupId: string;
  readonly topics: Topics;
  /** An offset that an open transaction may still change is answered with an error to retry. */
  readonly requireStable: boolean;
  readonly memberId?: string | null;
  readonly memberEpoch?: number;
}

async function fetchGroup(
  { groupId, topics, requireStable, memberId = null, memberEpoch = -1 }: WantedGroup,
  call: KafkaCall,
): Promise<{ readonly topics: FetchedTopics; readonly errorCode: number }> {
  const partitions = topics === null ? "all" : partitionsOf(topics);
  const member = { memberId: (memberId ?? "") as MemberId, generation: memberEpoch };
  try {
    const answer = await call.services.kafkaGroups.fetchOffsets(
      {
        groupId,
        partitions,
        requireStable,
        ...(memberId === null || memberEpoch < 0 ? {} : { member }),
      },
      call,
    );
    if (!answer.ok) return { topics: [], errorCode: groupErrorOf(answer.code) };
    const denied = (topics ?? []).filter(({ name }) => answer.deniedTopics.has(name));
    const refused = failedTopics(denied, KAFKA_ERRORS.TOPIC_AUTHORIZATION_FAILED);
    // A topic that is named without partitions is answered without any.
    const bare =
      partitions === "all" ? [] : partitions.filter((one) => one.partitions.length === 0);
    const empty = bare
      .filter(({ topic }) => !answer.deniedTopics.has(topic))
      .map(({ topic }) => ({ name: topic, partitions: [] }));
    return {
      topics: [...topicsToWire(answer.offsets), ...empty, ...refused],
      errorCode: KAFKA_ERRORS.NONE,
    };
  } catch (error) {
    return { topics: [], errorCode: coordinatorErrorOf(error, call) };
  }
}

/** Removes duplicate partitions, because each may be answered with kilobytes of metadata. */
function partitionsOf(topics: NonNullable<Topics>) {
  const byTopic = new Map<string, Set<number>>();
  for (const { name, partitionIndexes } of topics) {
    const numbers = byTopic.getOrInsert(name, new Set());
    for (const number of partitionIndexes) numbers.add(number);
  }
  return Array.from(byTopic, ([topic, numbers]) => ({ topic, partitions: [...numbers] }));
}

function topicsToWire(offsets: readonly GroupOffset[]): FetchedTopics {
  const byTopic = Map.groupBy(offsets, ({ topic }) => topic);
  return Array.from(byTopic, ([name, own]) => ({
    name,
    partitions: own.map(({ partition, offset, leaderEpoch = -1, metadata, isPending }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      metadata,
      errorCode: isPending === true ? KAFKA_ERRORS.UNSTABLE_OFFSET_COMMIT : KAFKA_ERRORS.NONE,
    })),
  }));
}

function failedTopics(topics: Topics, errorCode: number): FetchedTopics {
  return (topics ?? []).map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: -1,
      metadata: "",
      errorCode,
    })),
  }));
}
