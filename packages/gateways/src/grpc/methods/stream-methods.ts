import { encodeUtf8 } from "@stratalog/base";
import {
  checkCount,
  type Contract,
  expectedFromWire,
  invalidRequest,
  numberFromWire,
  offsetFromWire,
  recordFromWire,
  recordToWire,
} from "@stratalog/protocol";
import { MESSAGE_ID_BYTES_MAX } from "@stratalog/record-batch";
import { recordsOfRead } from "@stratalog/services";
import { MAX_BYTES, MAX_RECORDS } from "./fetch-methods.ts";
import { type MethodEnvironment, type ServiceMethods, unary } from "./method.ts";
import { APPEND_TIMEOUT_MS } from "./produce-methods.ts";

const EVENTS = { name: "events", min: 1, max: 10_000 };

/** The methods of stratalog.v1.StreamService. */
export function streamMethods({
  services: { streams },
  clock,
}: MethodEnvironment): ServiceMethods<Contract["StreamService"]> {
  return {
    read: unary(async (request, call) => {
      const { topic, topicId, key, fromOffset: from } = request;
      const direction = request.backwards ? "backwards" : "forwards";
      const asked = {
        topic,
        topicId,
        key,
        direction,
        fromOffset: from === undefined ? undefined : offsetFromWire(from, "from_offset"),
        maxRecords: numberFromWire(request.maxRecords, MAX_RECORDS),
        maxBytes: numberFromWire(request.maxBytes, MAX_BYTES),
        findsDeletion: request.findDeletion,
      } as const;
      const read = await streams.read(asked, call.principal);
      const { partition, batches, endOffset, liveOffset } = read;
      const revision = read.revision === "none" ? undefined : read.revision;
      const position = { partition, revision, endOffset, liveOffset };
      if (request.wholeBatches) return { ...position, batches, nextOffset: read.nextOffset };
      const { records, nextOffset } = recordsOfRead(read, asked);
      return { ...position, records: records.map(recordToWire), nextOffset };
    }),
    append: unary(async (request, call) => {
      const { topic, key } = request;
      checkCount(request.events, EVENTS);
      const nowMs = clock.wallMs();
      const events = request.events.map(({ id, ...event }) => {
        if (encodeUtf8(id).length > MESSAGE_ID_BYTES_MAX) {
          throw invalidRequest(`a message id may have at most ${MESSAGE_ID_BYTES_MAX} bytes`);
        }
        return { ...recordFromWire({ ...event, key, offset: 0 }, nowMs), id };
      });
      const expected = expectedFromWire(request.expected);
      const ownMs = numberFromWire(request.timeoutMs, APPEND_TIMEOUT_MS);
      const timeoutMs = Math.min(ownMs, call.timeoutMs);
      return await streams.append({ topic, key, events, expected, timeoutMs }, call.principal);
    }),
  };
}
