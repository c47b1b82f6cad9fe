import {
  type Api,
  addOffsetsToTxnApi,
  addPartitionsToTxnApi,
  describeProducersApi,
  describeTransactionsApi,
  endTxnApi,
  fetchApi,
  findCoordinatorApi,
  initProducerIdApi,
  listOffsetsApi,
  listTransactionsApi,
  offsetFetchApi,
  produceApi,
  txnOffsetCommitApi,
} from "@stratalog/kafka-protocol";
import { BatchBuilder } from "@stratalog/record-batch";
import { ask, type Question } from "../question.ts";
import { type Side, TOPICS, TRANSACTIONAL_ID } from "../side.ts";

const TOPIC = TOPICS.transactional;
const GROUP = "compare-transactional";
const TIMESTAMP_MS = 1_700_000_000_000;
const ONCE = { produce: [9, 9], end: [3, 3] } as const;
/** The versions with which the second protocol (KIP-890) begins. */
const SECOND_SINCE = new Map<Api, number>([
  [produceApi, 12],
  [txnOffsetCommitApi, 5],
  [endTxnApi, 5],
]);

/** How a request differs from one of the side's present producer. */
interface Twist {
  readonly transactionalId?: string;
  readonly producerId?: number;
  readonly isFenced?: boolean;
}

const WRONG_PRODUCERS: readonly (readonly [string, Twist])[] = [
  ["a fenced producer", { isFenced: true }],
  ["another producer id", { producerId: 2 ** 52 + 5 }],
  ["an unknown id", { transactionalId: "compare-nobody" }],
  ["an empty id", { transactionalId: "" }],
];

function producerOf({ producer }: Side, { isFenced = false, ...rest }: Twist = {}) {
  const producerEpoch = producer.producerEpoch - Number(isFenced);
  return { transactionalId: TRANSACTIONAL_ID, ...producer, producerEpoch, ...rest };
}

function initOf(transactionTimeoutMs: number, more = {}) {
  return () => ({ transactionalId: TRANSACTIONAL_ID, transactionTimeoutMs, ...more });
}

function addOf(partitions: readonly number[], twist: Twist = {}, name: string = TOPIC) {
  return (side: Side) => {
    const { transactionalId, producerId, producerEpoch } = producerOf(side, twist);
    return {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name, partitions }],
    };
  };
}

function produceOf(index: number, baseSequence: number, twist: Twist = {}) {
  return (side: Side) => {
    const { transactionalId, ...producer } = producerOf(side, twist);
    const builder = new BatchBuilder({ ...producer, baseSequence, isTransactional: true });
    builder.append({ key: null, value: Buffer.from("value"), timestampMs: TIMESTAMP_MS });
    const topicData = [{ name: TOPIC, partitionData: [{ index, records: [builder.build()] }] }];
    return { transactionalId, acks: -1, timeoutMs: 10_000, topicData };
  };
}

function offsetOf(more = {}, twist: Twist = {}, name: string = TOPIC) {
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: "done" }];
  return (side: Side) => {
    return { ...producerOf(side, twist), groupId: GROUP, topics: [{ name, partitions }], ...more };
  };
}

function endOf(committed: boolean, twist: Twist = {}) {
  return (side: Side) => ({ ...producerOf(side, twist), committed });
}

/** What readers and operators see at one moment. */
function checks(when: string): readonly Question[] {
  const reads = ["uncommitted", "committed"].flatMap((level, isolationLevel) => [
    ask(fetchApi, `${level} records ${when}`, (side) => {
      const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }];
      const topics = [{ topic: TOPIC, topicId: side.topicId(TOPIC), partitions }];
      return { maxWaitMs: 0, minBytes: 1, isolationLevel, topics };
    }),
    ...[-1, TIMESTAMP_MS].map((timestamp) => {
      const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, timestamp }] }];
      const name = `the ${level} ${timestamp < 0 ? "end" : "record of a time"} ${when}`;
      return ask(listOffsetsApi, name, () => ({ replicaId: -1, isolationLevel, topics }));
    }),
  ]);
  const topics = [{ name: TOPIC, partitionIndexes: [0] }];
  return [
    ask(describeTransactionsApi, when, () => ({ transactionalIds: [TRANSACTIONAL_ID] })),
    ask(listTransactionsApi, when, () => ({ stateFilters: [], producerIdFilters: [] })),
    ask(describeProducersApi, when, () => ({ topics })),
    ...reads,
    ...[topics, null].flatMap((wanted) =>
      [false, true].map((requireStable) => {
        const name = `${wanted ? "named" : "all"}${requireStable ? " stable" : ""} offsets ${when}`;
        const group = { groupId: GROUP, topics: wanted };
        return ask(
          offsetFetchApi,
          name,
          () => ({ ...group, groups: [group], requireStable }),
          [7, 9],
        );
      }),
    ),
  ];
}

const beginning: readonly Question[] = [
  ask(
    findCoordinatorApi,
    "a transactional id",
    () => ({ key: TRANSACTIONAL_ID, coordinatorKeys: [TRANSACTIONAL_ID], keyType: 1 }),
    [1, 4],
  ),
  ask(initProducerIdApi, "no timeout", initOf(0)),
  ask(initProducerIdApi, "a timeout of a day", initOf(86_400_000)),
  ask(initProducerIdApi, "an id without an epoch", initOf(60_000, { producerId: 5 }), [3, 4]),
  ask(initProducerIdApi, "a new instance", initOf(600_000)),
  ask(
    initProducerIdApi,
    "a fenced instance",
    (side) => initOf(600_000, producerOf(side, { isFenced: true }))(),
    [3, 4],
  ),
  ask(initProducerIdApi, "a new epoch", (side) => initOf(600_000, side.producer)(), [3, 4]),
  ask(initProducerIdApi, "the last instance", initOf(600_000), [4, 4]),
  ask(endTxnApi, "a commit of nothing", endOf(true)),
  ask(endTxnApi, "an abort of nothing", endOf(false)),
  ...checks("before a transaction"),
];

const writing: readonly Question[] = [
  ask(produceApi, "a batch before its transaction", produceOf(0, 0)),
  ask(txnOffsetCommitApi, "before its transaction", offsetOf()),
  ask(addPartitionsToTxnApi, "an unknown topic", addOf([0], {}, "compare-nothing")),
  ask(addPartitionsToTxnApi, "an unknown partition", addOf([9])),
  ask(addPartitionsToTxnApi, "a partition", addOf([0])),
  ask(addPartitionsToTxnApi, "no partition", addOf([])),
  ask(produceApi, "a batch of a transaction", produceOf(0, 0), ONCE.produce),
  ask(produceApi, "a batch for a partition that was not added", produceOf(1, 0)),
  ask(produceApi, "a batch of a fenced producer", produceOf(0, 1, { isFenced: true })),
  ask(txnOffsetCommitApi, "a group that was not added", offsetOf()),
  ask(addOffsetsToTxnApi, "a group", (side) => ({ ...producerOf(side), groupId: GROUP })),
  ask(txnOffsetCommitApi, "an offset", offsetOf()),
  ask(txnOffsetCommitApi, "an unknown topic", offsetOf({}, {}, "compare-nothing")),
  ask(
    txnOffsetCommitApi,
    "an unknown member",
    offsetOf({ memberId: "m", generationIdOrMemberEpoch: 3 }),
    [3, 4],
  ),
  ...WRONG_PRODUCERS.flatMap(([name, twist]) => [
    ask(addPartitionsToTxnApi, name, addOf([0], twist)),
    ask(addOffsetsToTxnApi, name, (side) => ({ ...producerOf(side, twist), groupId: GROUP })),
    ask(txnOffsetCommitApi, name, offsetOf({}, twist)),
    ask(endTxnApi, name, endOf(true, twist)),
  ]),
  ...checks("in a transaction"),
  ...[["Ongoing"], ["Empty", "Open"]].map((stateFilters) =>
    ask(listTransactionsApi, stateFilters.join(), () => ({ stateFilters, producerIdFilters: [] })),
  ),
  ask(listTransactionsApi, "a producer", ({ producer }) => {
    return { stateFilters: [], producerIdFilters: [producer.producerId] };
  }),
  ask(listTransactionsApi, "old ones", () => ({
    stateFilters: [],
    producerIdFilters: [],
    durationFilter: 3_600_000,
  })),
  ask(describeTransactionsApi, "unknown ids", () => ({ transactionalIds: ["compare-nobody", ""] })),
  ...[TOPIC, "compare-nothing"].map((name) =>
    ask(describeProducersApi, `an unknown partition of ${name}`, () => ({
      topics: [{ name, partitionIndexes: [9] }],
    })),
  ),
];

const ending: readonly Question[] = [
  ask(endTxnApi, "a commit", endOf(true), ONCE.end),
  ...checks("after a commit"),
  ask(endTxnApi, "the commit again", endOf(true)),
  ask(endTxnApi, "an abort after the commit", endOf(false)),
  ask(produceApi, "a batch after its transaction", produceOf(0, 1)),
];

const second: readonly Question[] = [
  ask(initProducerIdApi, "an instance of the second protocol", initOf(600_000), [4, 4]),
  ask(endTxnApi, "a commit of no writes", endOf(true)),
  ask(endTxnApi, "an abort of no writes", endOf(false)),
  ask(produceApi, "a batch that joins", produceOf(1, 0)),
  ask(txnOffsetCommitApi, "an offset that joins", offsetOf()),
  ...WRONG_PRODUCERS.flatMap(([name, twist]) => [
    ask(produceApi, `${name} joins`, produceOf(1, 1, twist)),
    ask(txnOffsetCommitApi, `${name} joins`, offsetOf({}, twist)),
    ask(endTxnApi, `${name} raises the epoch`, endOf(true, twist)),
  ]),
  ask(endTxnApi, "a commit that raises the epoch", endOf(true)),
  // Kafka has ended the transaction by the time of a description.
  ask(describeTransactionsApi, "after a commit", () => ({ transactionalIds: [TRANSACTIONAL_ID] })),
  ask(endTxnApi, "the commit with its old epoch", endOf(true, { isFenced: true })),
  ask(endTxnApi, "an abort with the commit's epoch", endOf(false, { isFenced: true })),
  ask(produceApi, "a batch with the commit's epoch", produceOf(1, 1, { isFenced: true })),
];

/** Limits a question that names no versions to those of one protocol. */
function within(protocol: "first" | "second", question: Question): Question {
  const since = SECOND_SINCE.get(question.api);
  if (since === undefined || question.versions !== undefined) return question;
  const [first, last] = question.api.versions;
  return { ...question, versions: protocol === "first" ? [first, since - 1] : [since, last] };
}

/** One producer's way through a transaction, with the mistakes that it could make at each step. */
export const transactionQuestions: readonly Question[] = [
  ...[...beginning, ...writing, ...ending].map((question) => within("first", question)),
  ...second.map((question) => within("second", question)),
];
