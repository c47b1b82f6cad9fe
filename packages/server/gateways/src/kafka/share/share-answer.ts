import type { TopicId } from "@stratalog/base";
import { KAFKA_ERRORS, type ResponseTo, type shareFetchApi } from "@stratalog/kafka-protocol";
import type { TakenJobs } from "@stratalog/queues";
import { addressOn } from "../../leader-address.ts";
import type { KafkaCall } from "../handler.ts";
import { type ErrorFields, SUCCESS } from "./share-errors.ts";

type Response = ResponseTo<typeof shareFetchApi>;
type Partition = Response["responses"][number]["partitions"][number];

/** A partition as the protocol names it. */
export interface SharePlace {
  readonly topicId: string;
  readonly partition: number;
}

/** What one request did in a partition. */
export interface PartitionOutcomes {
  readonly acknowledged: ErrorFields;
  readonly fetched: ErrorFields;
  readonly jobs: TakenJobs | undefined;
}

const NOTHING: PartitionOutcomes = { acknowledged: SUCCESS, fetched: SUCCESS, jobs: undefined };
const NO_LEADER = { leaderId: -1, leaderEpoch: -1 };

/** The fields that the answers of both APIs have. */
interface AnswerWith<Fields> extends Omit<Response, "responses"> {
  readonly responses: readonly {
    readonly topicId: string;
    readonly partitions: readonly (Fields & Pick<Partition, "partitionIndex" | "currentLeader">)[];
  }[];
}

/** Collects the answer to a ShareFetch or ShareAcknowledge. Clients expect each partition once. */
export class ShareAnswer {
  readonly #call: KafkaCall;
  readonly #topics = new Map<string, Map<number, PartitionOutcomes>>();
  readonly #endpoints = new Map<number, Response["nodeEndpoints"][number]>();
  #lockMs: number | undefined;

  constructor(call: KafkaCall) {
    this.#call = call;
  }

  note({ topicId, partition }: SharePlace, outcomes: Partial<PartitionOutcomes>): void {
    const partitions = this.#topics.getOrInsert(topicId, new Map());
    partitions.set(partition, { ...(partitions.get(partition) ?? NOTHING), ...outcomes });
  }

  /** An answer has one time for all locks, so it names the shortest. */
  noteLock(lockMs: number): void {
    this.#lockMs = Math.min(this.#lockMs ?? lockMs, lockMs);
  }

  /** The response, with the fields that `toWire` gives each partition. */
  response<Fields>(toWire: (outcomes: PartitionOutcomes) => Fields): AnswerWith<Fields> {
    const responses = [...this.#topics].map(([topicId, partitions]) => ({
      topicId,
      partitions: [...partitions].map(([partition, outcomes]) => ({
        ...toWire(outcomes),
        partitionIndex: partition,
        currentLeader: hasMoved(outcomes) ? this.#leaderOf({ topicId, partition }) : NO_LEADER,
      })),
    }));
    return {
      ...SUCCESS,
      acquisitionLockTimeoutMs: this.#lockMs ?? 0,
      responses,
      nodeEndpoints: [...this.#endpoints.values()],
    };
  }

  /** Another broker that leads the partition and that the client can reach. */
  #leaderOf({ topicId, partition }: SharePlace): typeof NO_LEADER {
    const { services, listener } = this.#call;
    const { topics, brokers } = services.metadata.image;
    // The cast is safe: a malformed id finds no topic.
    const group = topics.get(topicId as TopicId)?.partitions[partition]?.group;
    const known = group === undefined ? undefined : services.leaders.leaderOf(group);
    if (known === undefined || known.leader === services.brokerId) return NO_LEADER;
    const { leader: nodeId, term } = known;
    const broker = brokers.get(nodeId);
    const address = addressOn(broker, listener);
    if (address === undefined || !services.cluster.availability().isServing(nodeId)) {
      return NO_LEADER;
    }
    const { host, port } = address;
    this.#endpoints.set(nodeId, { nodeId, host, port, rack: broker?.rack ?? null });
    return { leaderId: nodeId, leaderEpoch: term };
  }
}

/** The response to a request that failed as a whole. */
export function failedAnswer(failure: ErrorFields) {
  return { ...failure, acquisitionLockTimeoutMs: 0, responses: [], nodeEndpoints: [] };
}

function hasMoved({ acknowledged, fetched }: PartitionOutcomes): boolean {
  return [acknowledged, fetched].some(({ errorCode }) => {
    return errorCode === KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER;
  });
}
