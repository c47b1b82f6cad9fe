// The advice in the refusal of a name that is no option of its call.
import { nearestName } from "@stratalog/base";
import { isDryRunName } from "./dry-run.ts";

/** Advice by name, for what a call does not offer, or offers in another place. */
export type Mistakes = Readonly<Record<string, string>>;

/** Names for a condition, from this SDK and from other event stores. */
export const CONDITION_NAMES = [
  "expected",
  "expectedRevision",
  "expectedVersion",
  "expectedStreamVersion",
  "expectedOffset",
  "expect",
  "streamState",
  "ifMatch",
];

/** Names for a message id. */
export const ID_NAMES = ["id", "messageId", "msgId", "idempotencyKey", "deduplicationId", "jobId"];

/** What other clients call an option. A line applies to every call that has its option. */
const OTHER_NAMES: Readonly<Record<string, readonly string[]>> = {
  acks: ["requiredAcks"],
  apply: ["handler", "eachBatch"],
  assignor: ["partitionAssigners", "partitionAssignmentStrategy"],
  at: ["runAt", "deliverAt", "startAfter"],
  attempts: ["retries", "maxRetries", "maxAttempts", "maxDeliver", "retry"],
  auth: ["sasl"],
  backoffMs: ["initialRetryTime", "retryDelay"],
  brokers: ["bootstrapServers", "servers", "hosts"],
  code: ["error", "errorCode"],
  commit: ["autoCommit", "enableAutoCommit"],
  commitIntervalMs: ["autoCommitInterval"],
  compression: ["compressionType"],
  concurrency: ["partitionsConsumedConcurrently", "prefetch"],
  config: ["configEntries", "settings"],
  cron: ["pattern"],
  deadLetter: ["dlq", "deadLetterQueue"],
  decide: ["handler"],
  deletionProtection: ["denyDelete"],
  direction: ["backwards", "reverse"],
  erase: ["hardDelete", "permanent", "purge"],
  expected: [...CONDITION_NAMES, "revision", "version"],
  fold: ["evolve", "reduce"],
  from: ["start", "fromBeginning", "fromOffset", "fromRevision", "fromTimestamp", "cursor"],
  group: ["groupId", "consumerGroup", "durableName"],
  handler: ["eachMessage", "processor"],
  headers: ["metadata"],
  id: [...ID_NAMES, "eventId"],
  idempotent: ["enableIdempotence"],
  initial: ["initialState"],
  instanceId: ["groupInstanceId"],
  key: ["keySerializer", "keyDeserializer"],
  lifetimeMs: ["expiresIn", "ttl"],
  lockMs: ["lockDuration", "visibilityTimeout", "ackWait"],
  logger: ["logCreator"],
  max: ["limit", "count", "maxCount", "batchSize", "maxMessages", "maxRecords"],
  maxBackoffMs: ["maxRetryTime"],
  maxBatchBytes: ["batchSize"],
  maxBufferBytes: ["bufferMemory"],
  maxInFlight: ["maxInFlightRequests", "maxInFlightRequestsPerConnection"],
  maxRunning: ["concurrency", "globalConcurrency", "maxAckPending"],
  maxWaitMs: ["maxWaitTimeInMs", "expires"],
  name: ["topic", "queue", "user", "username"],
  onError: ["onFailed"],
  orderBy: ["fifo", "ordered"],
  partitions: ["numPartitions", "partitionCount", "partitionIds"],
  perMs: ["duration"],
  rack: ["clientRack"],
  rate: ["rateLimit", "limiter"],
  records: ["messages"],
  removeDone: ["removeOnComplete"],
  replicationFactor: ["replicas", "numReplicas"],
  signal: ["abortSignal"],
  state: ["status"],
  timeZone: ["tz"],
  tls: ["ssl"],
  to: ["end", "until", "toOffset", "toRevision", "revision"],
  token: ["oauthBearerProvider"],
  topic: ["name", "stream"],
  topics: ["subscribe"],
  uncommitted: ["readUncommitted"],
  user: ["username"],
  value: ["data", "payload", "body", "valueSerializer", "valueDeserializer"],
};

/** A shorter name may have one typing error, and any other two. */
const SHORT_LENGTH = 5;

/** The same advice for each of the names. */
export function sameAdvice(names: readonly string[], advice: string): Mistakes {
  return Object.fromEntries(names.map((name) => [name, advice]));
}

/** What to do instead of passing `name` to a call with the `known` options, if that is evident. */
export function adviceForName(
  name: string,
  known: readonly string[],
  mistakes: Mistakes = {},
): string | undefined {
  if (Object.hasOwn(mistakes, name)) return mistakes[name];
  if (isDryRunName(name)) {
    return known.includes("dryRun") ? 'write "dryRun"' : "this call has no dry run";
  }
  // Of two entries with one name, the later is kept.
  const entries = [
    ...known.flatMap((option) => (OTHER_NAMES[option] ?? []).map((each) => renaming(each, option))),
    ...Object.entries(mistakes),
    ...known.map((option) => renaming(option, option)),
  ];
  const advice = new Map(entries.map(([each, text]) => [plainName(each), text]));
  const plain = plainName(name);
  const nearest = nearestName(plain, [...advice.keys()], plain.length < SHORT_LENGTH ? 1 : 2);
  if (nearest !== undefined) return advice.get(nearest);
  return known.includes("signal") && /^timeout(ms)?$/.test(plain)
    ? "to limit the wait, pass signal: AbortSignal.timeout(ms)"
    : undefined;
}

function renaming(name: string, option: string): readonly [name: string, advice: string] {
  return [name, `write "${option}"`];
}

/** A name without case and separators, so that Kafka's "linger.ms" matches `lingerMs`. */
function plainName(name: string): string {
  return name.replaceAll(/[._-]/g, "").toLowerCase();
}
