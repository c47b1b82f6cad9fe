import { encodeUtf8 } from "@stratalog/base";
import {
  checkCount,
  type Contract,
  expectedFromWire,
  formatListingCursor,
  invalidRequest,
  numberFromWire,
  offsetFromWire,
  parseListingCursor,
  recordFromWire,
  recordToWire,
  type StreamWrite,
} from "@stratalog/protocol";
import { MESSAGE_ID_BYTES_MAX } from "@stratalog/record-batch";
import { recordsOfRead } from "@stratalog/services";
import { MAX_BYTES, MAX_RECORDS } from "./fetch-methods.ts";
import { type MethodEnvironment, type ServiceMethods, unary } from "./method.ts";
import { APPEND_TIMEOUT_MS } from "./produce-methods.ts";

const EVENTS = { name: "events", min: 1, max: 10_000 };
const MAX_ENTITIES = { name: "max_entities", absent: 1_000, min: 1, max: 10_000 };
/** The places of this many failed conditions fit into one detail of an error. */
const STREAMS = { name: "streams", min: 1, max: 250 };
/**
 * The share of its timeout that a read of batches spends on the log. The SDK asks for large pages
 * with a short timeout, so under load it would repeat the same page and never get it. A read of
 * records has the whole timeout, because a simple client may expect a short history in one page.
 */
const BATCH_READ_SHARE = 0.5;
/** A page of a listing may be short, so it ends well before its call does. */
const LIST_SHARE = 0.5;

/** The methods of stratalog.v1.StreamService. */
export function streamMethods({
  services: { streams },
  clock,
}: MethodEnvironment): ServiceMethods<Contract["StreamService"]> {
  return {
    read: unary(async (request, call) => {
      const { topic, topicId, key, fromOffset: from } = request;
      const direction = request.backwards ? "backwards" : "forwards";
      if (request.backwards && request.skipDeleted) {
        throw invalidRequest("skip_deleted is for forward reads; read backwards until a tombstone");
      }
      const asked = {
        topic,
        topicId,
        key,
        direction,
        fromOffset: from === undefined ? undefined : offsetFromWire(from, "from_offset"),
        maxRecords: numberFromWire(request.maxRecords, MAX_RECORDS),
        maxBytes: numberFromWire(request.maxBytes, MAX_BYTES),
        maxReadMs: call.timeoutMs * (request.wholeBatches ? BATCH_READ_SHARE : 1),
        isCancelled: () => call.signal.aborted,
        findsDeletion: request.findDeletion,
        skipsDeleted: request.skipDeleted,
      } as const;
      const read = await streams.read(asked, call.principal);
      const { partition, batches, endOffset, liveOffset } = read;
      const revision = read.revision === "none" ? undefined : read.revision;
      const position = { partition, revision, endOffset, liveOffset };
      if (request.wholeBatches) return { ...position, batches, nextOffset: read.nextOffset };
      const { records, nextOffset } = recordsOfRead(read, asked);
      return { ...position, records: records.map(recordToWire), nextOffset };
    }),
    list: unary(async ({ topic, prefix, maxEntities, cursor }, call) => {
      const listing = {
        topic,
        prefix,
        cursor: cursor === "" ? undefined : parseListingCursor(cursor),
        maxKeys: numberFromWire(maxEntities, MAX_ENTITIES),
        maxReadMs: call.timeoutMs * LIST_SHARE,
        isCancelled: () => call.signal.aborted,
      };
      const { next, ...page } = await streams.list(listing, call.principal);
      return { ...page, nextCursor: next === undefined ? "" : formatListingCursor(next) };
    }),
    append: unary(async (request, call) => {
      checkCount(request.events, EVENTS);
      const write = writeFromWire(request, clock.wallMs());
      const timeoutMs = timeoutOf(request, call);
      return await streams.append({ topic: request.topic, ...write, timeoutMs }, call.principal);
    }),
    appendMany: unary(async (request, call) => {
      checkCount(request.streams, STREAMS);
      checkCount(
        request.streams.flatMap(({ events }) => events),
        EVENTS,
      );
      const nowMs = clock.wallMs();
      const writes = request.streams.map((write) => writeFromWire(write, nowMs));
      const append = { topic: request.topic, streams: writes, timeoutMs: timeoutOf(request, call) };
      return await streams.appendMany(append, call.principal);
    }),
  };
}

function writeFromWire({ key, events: given, expected }: StreamWrite, nowMs: number) {
  const events = given.map(({ id, ...event }) => {
    if (encodeUtf8(id).length > MESSAGE_ID_BYTES_MAX) {
      throw invalidRequest(`a message id may have at most ${MESSAGE_ID_BYTES_MAX} bytes`);
    }
    return { ...recordFromWire({ ...event, key, offset: 0 }, nowMs), id };
  });
  return { key, events, expected: expectedFromWire(expected) };
}

function timeoutOf(request: { timeoutMs: number }, call: { timeoutMs: number }): number {
  return Math.min(numberFromWire(request.timeoutMs, APPEND_TIMEOUT_MS), call.timeoutMs);
}
