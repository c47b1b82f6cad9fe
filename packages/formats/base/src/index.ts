export { acceptedStartIn } from "./accepted-starts.ts";
export type { Acks } from "./acks.ts";
export { assert, present, unreachable } from "./assert.ts";
export { type Backoff, backoffDelayMs, EQUAL_JITTER, type Jitter, jitteredMs } from "./backoff.ts";
export { BoundedQueue } from "./bounded-queue.ts";
export { looksBinary } from "./binary.ts";
export type { Brand } from "./brand.ts";
export { ByteBudget } from "./byte-budget.ts";
export { ByteReader, ByteWriter } from "./bytes.ts";
export { CodedError, type ErrorDetails } from "./coded-error.ts";
export { callLeader, HINTS_MAX, hintedBroker } from "./leader-hints.ts";
export { DeadlineHeap } from "./deadline-heap.ts";
export {
  accept,
  type Decision,
  type Done,
  type Refusal,
  refusalError,
  refuse,
} from "./decision.ts";
export { type DueEntry, DueQueue } from "./due-queue.ts";
export { type ErrorCode, isErrorCode } from "./error-codes.ts";
export { SUBCODE } from "./error-subcodes.ts";
export { BASE_LEVEL, FIRST_FEATURE_LEVELS, type FeatureLevels } from "./feature-levels.ts";
export * from "./ids.ts";
export { inertLine, inertText } from "./inert-text.ts";
export { isError, messageOf } from "./is-error.ts";
export {
  exactTimeMs,
  isoTextOf,
  looksLikeSeconds,
  parseIsoTime,
  timeMsOfObject,
} from "./iso-time.ts";
export { firstWhere } from "./first-where.ts";
export { fnv1a } from "./fnv1a.ts";
export {
  type Measure,
  measureOf,
  parseAmount,
  settingInWords,
  unitAdvice,
  withoutUnit,
} from "./amounts.ts";
export { briefRetentionWarning, changeInWords, retentionInWords } from "./change-in-words.ts";
export { formatBytes } from "./format-bytes.ts";
export * from "./group-lag.ts";
export * from "./group-place.ts";
export {
  decodeJson,
  encodeJson,
  type JsonDecoding,
  type JsonRefusal,
  type OptionalShape,
  type Shape,
  type Shaped,
  ShapeError,
  shape,
} from "./json-shape.ts";
export { isLoopback, isLoopbackUrl } from "./loopback.ts";
export { makeRoom } from "./make-room.ts";
export { mapConcurrently } from "./map-concurrently.ts";
export { checkNodeVersion } from "./node/check-node-version.ts";
export { machineClock } from "./node/machine-clock.ts";
export { machineRandom } from "./node/machine-random.ts";
export { machineTime } from "./node/machine-time.ts";
export { backgroundTimers, machineTimers } from "./node/machine-timers.ts";
export { nearestName } from "./nearest-name.ts";
export * from "./offsets.ts";
export { PersistentMap } from "./persistent-map.ts";
export type { Clock, Downtime } from "./ports/clock.ts";
export type { KeyRange, KeyValueChange, KeyValueStore } from "./ports/key-value-store.ts";
export { type LogFields, type Logger, silentLogger } from "./ports/logger.ts";
export { type Random, randomUuid } from "./ports/random.ts";
export type { Time } from "./ports/time.ts";
export { afterPeriod, type SleepSignal, sleep, type Timer, type Timers } from "./ports/timers.ts";
export { firstHolderLoss, queueLoss } from "./queue-loss.ts";
export * from "./queue-settings.ts";
export { type StateFormat, stateFormat } from "./state-format.ts";
export { RefusalLog } from "./refusal-log.ts";
export { retry } from "./retry.ts";
export { parseRetryAfterMs } from "./retry-after.ts";
export { SeededRandom } from "./seeded-random.ts";
export { settingRisks } from "./setting-risks.ts";
export { agreedWallMs } from "./agreed-wall-ms.ts";
export { slowestWallMs } from "./slowest-wall-ms.ts";
export { isRepairableDamage, laterRelease, unreadable } from "./stored-format.ts";
export { type Startable } from "./startable.ts";
export {
  decodeBase64,
  decodeUtf8,
  decodeUtf8Range,
  decodeUtf8Strict,
  encodeBase64,
  encodeUtf8,
} from "./text.ts";
export { byteOrderMarkOf, decodeTextFile, isUtf8Text, utf8OfFile } from "./text-file.ts";
export * from "./states-basis.ts";
export * from "./time-spans.ts";
export { holdsToken, withoutTokens } from "./token-text.ts";
export { boundUnnamedId, newUnnamedId, userOfUnnamed } from "./unnamed-id.ts";
export { type JsonMember, splitJson, walkJson } from "./walk-json.ts";
export { compactJson, jsonMembers, parseExactly } from "./exact-json.ts";
export { withTimeout } from "./with-timeout.ts";
export { SlabMemory } from "./slab-memory.ts";
export { Semaphore } from "./semaphore.ts";
export { protectionRefusal } from "./protection-refusal.ts";
export { idWindowError } from "./id-window-error.ts";
export { checkZeroRetention } from "./zero-retention.ts";
