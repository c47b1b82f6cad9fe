import { CodedError, decodeUtf8Strict, encodeBase64 } from "@stratalog/base";
import { askForTopic, createTopic } from "../admin/topic-changes.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import { bytesInPlace, type ConsumedRecord } from "../core/consumed-record.ts";
import { wholeTopic } from "../replay/newest-topic.ts";
import { Replay } from "../replay/replay.ts";
import type { StateRecord, StateTable } from "./core/state-table.ts";
import { staleStates } from "./core/states-basis.ts";
import type { EncodedOutput } from "./output-encoder.ts";

/** The most that one state takes, with its key and name. */
export const STATE_BYTES_MAX = 1_000_000;
const DAY_MS = 86_400_000;
/** A deleted state leaves the disks within a day, and the tombstone with its key a day later. */
const CONFIG = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": `${DAY_MS}`,
  "delete.retention.ms": `${DAY_MS}`,
  "max.message.bytes": `${2 * STATE_BYTES_MAX}`,
  "message.timestamp.type": "CreateTime",
};
/** The last record of each transaction and partition names its writer in this header. */
const WRITER_HEADER = "stratalog.states";
/** Begins the text of a key that is not UTF-8. No decoded text has a lone surrogate. */
const BINARY = "\ud800";

/** A group, and the sum of the input offsets that its states include. */
export type StatesWriter = readonly [group: string, offsetSum: number];

/** One text for each key. Undefined for a record without a key. */
export function keyTextOf(record: ConsumedRecord<unknown, unknown>): string | undefined {
  const text = record.keyText();
  // Different keys that are not UTF-8 can have the same text with replacement characters.
  const bytes = text?.includes("\uFFFD") === true ? bytesInPlace(record, "key") : null;
  if (bytes === null) return text ?? undefined;
  return decodeUtf8Strict(bytes) ?? BINARY + encodeBase64(bytes);
}

/** A state's bytes in the form in which a table keeps them. */
export function storedValueOf(bytes: Uint8Array): string {
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes);
  return buffer.toString("latin1");
}

/** Finds the topic of the states, or creates it. Undefined if it is missing and must not be created. */
export async function openStatesTopic(
  cluster: Cluster,
  wanted: {
    readonly name: string;
    readonly partitions: number;
    readonly mayCreate: () => Promise<boolean>;
  },
  signal: AbortSignal,
): Promise<KnownTopic | undefined> {
  const { name, partitions, mayCreate } = wanted;
  await cluster.refresh([name], signal);
  const isLost = cluster.cache.topic(name) === undefined && !(await mayCreate());
  if (cluster.cache.topic(name) === undefined && !isLost) {
    await createTopic(cluster, { name, partitions, config: CONFIG }, { signal }).catch(
      (error: unknown) => {
        if (CodedError.from(error).code !== "TOPIC_ALREADY_EXISTS") throw error;
      },
    );
  }
  try {
    const known = await wholeTopic(cluster, name, signal);
    const { config } = await askForTopic(cluster, name, signal);
    const policy = config.find((entry) => entry.name === "cleanup.policy")?.value;
    // Only a first run asks for the policy. Later ones fail if states are really gone.
    if (known.keyIndex === "off" && (policy === "compact" || !(await mayCreate()))) return known;
  } catch (error) {
    if (isLost && CodedError.from(error).code === "UNKNOWN_TOPIC_OR_PARTITION") return undefined;
    throw error;
  }
  const message =
    `topic ${name} cannot keep states: it needs cleanup.policy=compact and no key index. ` +
    "Name a topic that does not exist, which transform then creates";
  throw new CodedError("INVALID_CONFIG", message, { details: { topic: name } });
}

/**
 * Reads a partition into a table, once the transactions that are open there have ended. Resolves
 * with whether it has any record. Rejects if one is from another group, or from a later offset.
 */
export async function loadStates(
  cluster: Cluster,
  place: { readonly topic: string; readonly partition: number; readonly signal: AbortSignal },
  table: StateTable,
  [group, offsetSum]: StatesWriter,
): Promise<boolean> {
  const { topic, partition, signal } = place;
  let hasRecords = false;
  for await (const batch of new Replay(cluster, {
    topic,
    partitions: [partition],
    signal,
  }).batches()) {
    hasRecords = true;
    for (const record of batch) {
      const state = stateIn(record);
      if (state === undefined) throw staleStates(place, "the topic has records that are no states");
      table.load(state);
      const header = record.header(WRITER_HEADER);
      if (header === undefined) continue;
      const [itsGroup, itsSum] = JSON.parse(header) as StatesWriter;
      if (itsGroup !== group) throw staleStates(place, `they belong to group ${itsGroup}`);
      if (itsSum > offsetSum) {
        throw staleStates(place, "the group's offset was moved back, or an input was left out");
      }
    }
  }
  return hasRecords;
}

function stateIn(record: ConsumedRecord): StateRecord | undefined {
  let parts: unknown;
  try {
    parts = JSON.parse(record.keyText() ?? "");
  } catch {
    return undefined;
  }
  if (!Array.isArray(parts) || typeof parts[1] !== "string") return undefined;
  const [given, name] = parts as [string | { base64?: string } | null, string];
  const bytes = bytesInPlace(record, "value");
  const value = bytes && storedValueOf(bytes);
  const key = typeof given === "string" ? given : BINARY + given?.base64;
  return { key, name, value, timeMs: record.timestamp };
}

/** The records that store changed states. Without `keepsTimes` they get the present time. */
export function stateOutputs(
  place: { readonly topic: string; readonly partition: number; readonly keepsTimes: boolean },
  changes: readonly StateRecord[],
  writer: StatesWriter,
): readonly EncodedOutput[] {
  const { topic, partition, keepsTimes } = place;
  return changes.map(({ key, name, value, timeMs }, index) => {
    const shown = key.startsWith(BINARY) ? { base64: key.slice(BINARY.length) } : key;
    const output: { -readonly [Field in keyof EncodedOutput]: EncodedOutput[Field] } = {
      topic,
      partition,
      key: Buffer.from(JSON.stringify([shown, name])),
      value: value === null ? null : Buffer.from(value, "latin1"),
    };
    if (keepsTimes) output.timestamp = new Date(timeMs);
    if (index === changes.length - 1) output.headers = { [WRITER_HEADER]: JSON.stringify(writer) };
    return output;
  });
}
