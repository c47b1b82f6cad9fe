import { CodedError, encodeUtf8, present } from "@stratalog/base";
import {
  FailedConditions,
  type KeyReadRequest,
  type KeyReadResult,
  KnownMessageIds,
  shownKey,
} from "@stratalog/key-index";
import {
  batchOfRecords,
  decodeBatch,
  partitionOfKey,
  type RecordInput,
  type RecordView,
  withMessageId,
} from "@stratalog/record-batch";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { Quotas } from "../access/quotas.ts";
import { ResponseBudget } from "../fetch/response-budget.ts";
import type { ServiceMetrics } from "../ports/service-metrics.ts";
import type { ProduceOptions, ProduceService } from "../produce/produce-service.ts";
import type { PartitionFinder } from "../topics/partition-finder.ts";
import { refuseKeys, refuseLostEvents, refusePartitions } from "./index-refusals.ts";
import { type EntityListing, type EntityPage, listEntities } from "./list-entities.ts";

/** A read of one key. */
export interface StreamRead extends KeyReadRequest {
  readonly topic: string;
  readonly topicId?: string;
}

/** Events for one key. */
interface StreamWrite extends Pick<ProduceOptions, "expected"> {
  readonly key: Uint8Array;
  readonly events: readonly (Omit<RecordInput, "key"> & { readonly id?: string | undefined })[];
}

/** An append to one key. */
export interface StreamAppend extends StreamWrite, Pick<ProduceOptions, "topic" | "timeoutMs"> {}

/** An append to several keys. A key without events only has its revision checked. */
interface ManyAppend extends Pick<ProduceOptions, "topic" | "timeoutMs"> {
  readonly streams: readonly StreamWrite[];
}

/** The offset of each key's last event, or -1, and the last of all. A duplicate has only that. */
interface ManyAppended {
  readonly revisions: readonly number[];
  readonly offset: number;
  readonly duplicate: boolean;
}

/** Where an append's events are. `duplicate`: their ids were known, and nothing was stored. */
export interface StreamAppended {
  readonly partition: number;
  readonly revision: number;
  readonly duplicate: boolean;
}

export interface StreamServiceOptions {
  readonly finder: PartitionFinder;
  readonly access: Access;
  readonly quotas: Quotas;
  readonly produce: ProduceService;
  readonly metrics: ServiceMetrics;
}

/** Reads and appends records by key, in the partition that the SDK would choose. */
export class StreamService {
  readonly #options: StreamServiceOptions;

  constructor(options: StreamServiceOptions) {
    this.#options = options;
  }

  /** Has everything that was acknowledged before the call. Rejects with a CodedError. */
  async read(
    request: StreamRead,
    principal: Principal,
  ): Promise<KeyReadResult & { readonly partition: number }> {
    const { finder, access, quotas, metrics } = this.#options;
    const topic = finder.topic(request.topic, "fetch", principal);
    finder.checkRestored(topic.name);
    const partition = partitionOfKey(request.key, topic.partitions.length);
    const { replica, keys } = finder.findParts({ partition, ...request }, "fetch", principal);
    const refusal = refuseKeys(topic);
    if (refusal !== undefined) throw refusal;
    const result = await present(keys, "the index of a partition").read(request);
    // The right may have been taken away during the read.
    access.demand(principal, "fetch", topic.name);
    // Records may also have been removed during the read.
    const startOffset = replica.bounds.logStartOffset;
    if (!isRangeFrom(startOffset, request)) {
      const loss = refuseLostEvents(topic, { partition, startOffset });
      if (loss !== undefined) throw loss;
    }
    const bytes = result.batches.reduce((sum, { length }) => sum + length, 0);
    quotas.charge(principal, "fetch", bytes);
    metrics.fetched(result.batches.length, bytes);
    return { partition, ...result };
  }

  /** Returns a page of the keys that have events. Rejects with a CodedError. */
  list(request: EntityListing, principal: Principal): Promise<EntityPage> {
    return listEntities(this.#options, request, principal);
  }

  /** Stores all events or none. Rejects with a CodedError. */
  async append(request: StreamAppend, principal: Principal): Promise<StreamAppended> {
    const { finder, produce } = this.#options;
    const { key, events, ...options } = request;
    const topic = finder.topic(request.topic, "produce", principal);
    const partition = partitionOfKey(key, topic.partitions.length);
    const batch = batchOfRecords(recordsOf(request));
    const lastIndex = events.length - 1;
    const idIndexes = events.flatMap(({ id }, index) => (id ? index : []));
    const append = { ...options, partition, batch, checksIds: idIndexes.length > 0 };
    try {
      const { baseOffset } = await produce.appendWhenRoom({ ...append, acks: "all" }, principal);
      return { partition, revision: baseOffset + lastIndex, duplicate: false };
    } catch (error) {
      if (!(error instanceof KnownMessageIds)) throw error;
      const known = error.offsets;
      if (!idIndexes.every((index) => known.has(index))) throw partlyKnown(known.size, idIndexes);
      const index = idIndexes.at(-1) ?? 0;
      return { partition, revision: (known.get(index) ?? 0) + lastIndex - index, duplicate: true };
    }
  }

  /** Stores the events of all keys or none. Rejects with a CodedError. */
  async appendMany(request: ManyAppend, principal: Principal): Promise<ManyAppended> {
    const { finder, produce } = this.#options;
    const { streams, ...options } = request;
    const conditions = streams.flatMap(({ key, expected }, place) =>
      expected === undefined ? [] : { key, expected, place },
    );
    const topic = finder.topic(request.topic, "produce", principal);
    if (conditions.length > 0) this.#options.access.demand(principal, "fetch", topic.name);
    const refusal = refusePartitions(topic) ?? refuseKeys(topic);
    if (refusal !== undefined) throw refusal;
    checkWrites(streams);
    const recordIndexes = streams
      .flatMap(({ events }) => events)
      .flatMap(({ id }, at) => (id ? at : []));
    const append = {
      ...options,
      partition: 0,
      batch: batchOfRecords(streams.flatMap(recordsOf)),
      conditions: conditions.length > 0 ? conditions : undefined,
      checksIds: recordIndexes.length > 0,
      idScopes: [{ recordIndexes, keys: streams.map(({ key }) => key) }],
    };
    try {
      const { baseOffset } = await produce.appendWhenRoom({ ...append, acks: "all" }, principal);
      let offset = baseOffset - 1;
      const revisions = streams.map(({ events: { length } }) =>
        length > 0 ? (offset += length) : -1,
      );
      return { revisions, offset, duplicate: false };
    } catch (error) {
      if (error instanceof KnownMessageIds) return asDuplicate(error);
      if (!(error instanceof FailedConditions)) throw error;
      const losers = conditions.filter((_condition, at) => error.failed.has(at));
      const key = shownKey(present(losers[0], "a failed condition").key);
      const details = {
        ...error.details,
        key,
        failedStreams: losers.map(({ place }) => place).join(),
      };
      throw new CodedError(error.code, `${JSON.stringify(key)}: ${error.message}`, { details });
    }
  }
}

/** Whether a read asks only for records that are left, as a replay does, and not for a history. */
function isRangeFrom(startOffset: number, request: KeyReadRequest): boolean {
  const { direction, fromOffset = 0, findsDeletion, skipsDeleted } = request;
  const asksForHistory = findsDeletion === true || skipsDeleted === true;
  return direction === "forwards" && fromOffset >= startOffset && !asksForHistory;
}

function recordsOf({ key, events }: StreamWrite): RecordInput[] {
  return events.map(({ id, headers = [], ...event }) => {
    return { ...event, key, headers: id ? withMessageId(headers, encodeUtf8(id)) : headers };
  });
}

function checkWrites(streams: readonly StreamWrite[]): void {
  const seen = new Set<string>();
  for (const { key, events, expected } of streams) {
    const refuse = (why: string): CodedError =>
      new CodedError("INVALID_REQUEST", `the key ${JSON.stringify(shownKey(key))} ${why}`);
    const name = Buffer.from(key).toString("latin1");
    if (seen.has(name)) throw refuse("is listed twice: put all its events into one entry");
    if (events.length === 0 && expected === undefined)
      throw refuse("has neither events nor an expected revision");
    seen.add(name);
  }
}

function asDuplicate(known: KnownMessageIds): ManyAppended {
  return { revisions: [], offset: Math.max(...known.offsets.values()), duplicate: true };
}

/** The records of a read that fit in one response, in its direction, and where the rest begins. */
export function recordsOfRead(
  { batches, nextOffset }: KeyReadResult,
  { direction, maxBytes }: KeyReadRequest,
): { readonly records: readonly RecordView[]; readonly nextOffset: number | undefined } {
  const budget = new ResponseBudget(maxBytes);
  const records: RecordView[] = [];
  for (const batch of batches) {
    const ascending = [...decodeBatch(batch)];
    for (const record of direction === "forwards" ? ascending : ascending.toReversed()) {
      if (!budget.admit(record)) return { records, nextOffset: record.offset };
      records.push(record);
    }
  }
  return { records, nextOffset };
}

function partlyKnown(knownCount: number, ids: readonly unknown[]): CodedError {
  const message = `${knownCount} of the append's ${ids.length} message ids are stored already`;
  return new CodedError("MESSAGE_ID_CONFLICT", `${message}; nothing was stored`);
}
