import { setTimeout as delay } from "node:timers/promises";
import { BatchBuilder, compressBatch } from "@stratalog/record-batch";
import { call, stream, streamFor } from "../kit/bad-requests/attacks.ts";
import type { Attack } from "../kit/bad-requests/entry.ts";
import type { FixedLimit } from "./limit.ts";
import { TOPIC } from "./limited-broker.ts";

const MIB = 1024 * 1024;
const COMMAND_SIZE = 1_000;
const TEXT_BYTES = 4_096;
const RETRY_MS = 50;
const PLACE = { topic: TOPIC, partition: 0 };
/** A topic without an index would refuse with the code of the limit. */
const NO_STREAM = { topic: "missing" };

function many<T>(count: number, of: (index: number) => T): readonly T[] {
  return Array.from({ length: count }, (_, index) => of(index));
}

let nameCount = 0;

/** Topics that are asked for twice would be refused for that. */
function newName(length: number): string {
  return `n${nameCount++}`.padEnd(length, "x");
}

const create = (fields: object): Attack =>
  call("AdminService/CreateTopic", { name: newName(20), partitionCount: 1, ...fields });
const fetch = (fields: object): Attack => call("FetchService/Fetch", { ...PLACE, ...fields });
const record = (fields: object): Attack =>
  call("ProduceService/Produce", { ...PLACE, records: [{ value: Buffer.from("v"), ...fields }] });
const commit = (offsets: readonly object[], groupId = newName(20)): Attack =>
  call("GroupService/CommitOffsets", { groupId, offsets });
const join = (fields: object, waitMs: number): Attack => {
  const memberId = "5a8e4a4e-0000-4000-8000-000000000001";
  const wanted = { groupId: newName(20), memberId, topics: [TOPIC], ...fields };
  return streamFor(waitMs, "GroupService/GroupSession", [{ join: wanted }]);
};
/** A stream that goes on when nothing is wrong: an answer need not come. */
const consume = (request: object, waitMs: number): Attack =>
  streamFor(waitMs, "FetchService/Consume", [request]);

/**
 * A batch of so many records without key or value; the stream goes on after its answer. It is in
 * zstd, because a million records are larger than a topic's default `max.message.bytes`.
 */
const produceBatch =
  (count: number, waitMs: number): Attack =>
  async (target) => {
    const builder = new BatchBuilder();
    for (let index = 0; index < count; index++) {
      builder.append({ key: null, value: null, timestampMs: 1 });
    }
    const batch = await compressBatch(builder.build(), "zstd");
    const append = { correlation: 1, ...PLACE, batch, timeoutMs: 5_000 };
    return await streamFor(waitMs, "ProduceService/ProduceStream", [{ appends: [append] }])(target);
  };
/** So many subscriptions, by as few commands as may be. */
const subscribe = (count: number, waitMs: number): Attack => {
  const partitions = many(count, (subscription) => ({ subscription, ...PLACE }));
  const commands = many(Math.ceil(count / COMMAND_SIZE), (index) => ({
    subscribe: { partitions: partitions.slice(index * COMMAND_SIZE, (index + 1) * COMMAND_SIZE) },
  }));
  return streamFor(waitMs, "FetchService/Consume", commands);
};
/** Retries until the groups' topic exists; the first search for a coordinator creates it. */
const onceCoordinated =
  (attack: Attack): Attack =>
  async (target) => {
    await call("GroupService/FindCoordinator", { groupId: "first" })(target);
    for (;;) {
      const outcome = await attack(target);
      const isEarly = outcome.kind === "error" && outcome.code === "COORDINATOR_NOT_AVAILABLE";
      if (!isEarly) return outcome;
      await delay(RETRY_MS);
    }
  };
/** So many bytes of text in all, each offset with as much as one may have. */
const commitText = (bytes: number): Attack =>
  onceCoordinated(
    commit(
      many(Math.ceil(bytes / TEXT_BYTES), (partition) => ({
        ...PLACE,
        partition,
        offset: 1,
        metadata: "m".repeat(Math.min(TEXT_BYTES, bytes - partition * TEXT_BYTES)),
      })),
    ),
  );

const REQUEST = "INVALID_REQUEST";

/** Limits without a setting, in the order of the page; each is tried at its edge. */
export const FIXED_LIMITS: readonly FixedLimit[] = [
  {
    what: "name of a topic",
    bound: 249,
    unit: "characters",
    code: "INVALID_TOPIC",
    ask: (length) => create({ name: newName(length) }),
  },
  {
    what: "name of a group",
    bound: 249,
    unit: "characters",
    code: "INVALID_GROUP_ID",
    ask: (length) => commit([{ ...PLACE, offset: 0 }], newName(length)),
  },
  {
    what: "name of a client, an instance or a rack",
    bound: 255,
    unit: "bytes",
    code: REQUEST,
    ask: (length, waitMs) => join({ clientId: "c".repeat(length) }, waitMs),
  },
  {
    what: "settings of a topic in one request",
    bound: 64,
    // None of them exists, which is found out after they were counted.
    code: REQUEST,
    ask: (count) => create({ config: many(count, (n) => ({ name: `key.${n}`, value: "1" })) }),
  },
  {
    what: "value of a topic's setting",
    bound: 1_024,
    unit: "characters",
    code: REQUEST,
    ask: (length) => create({ config: [{ name: "retention.ms", value: "1".repeat(length) }] }),
  },
  {
    what: "topics in one page of a list",
    bound: 1_000,
    code: REQUEST,
    ask: (count) => call("AdminService/ListTopics", { pageSize: count }),
  },
  {
    what: "queries in one `ListOffsets`",
    bound: 1_000,
    code: REQUEST,
    ask: (count) =>
      call("FetchService/ListOffsets", { queries: many(count, () => ({ ...PLACE, latest: {} })) }),
  },
  {
    what: "appends in one message of a produce stream",
    bound: 1_024,
    code: REQUEST,
    ask: (count) =>
      stream("ProduceService/ProduceStream", {
        appends: many(count, (correlation) => ({ ...PLACE, correlation })),
      }),
  },
  {
    what: "records in one batch",
    bound: 1_000_000,
    code: "MESSAGE_TOO_LARGE",
    ask: produceBatch,
  },
  {
    what: "records in one `Produce`",
    bound: 10_000,
    code: REQUEST,
    ask: (count) => call("ProduceService/Produce", { ...PLACE, records: many(count, () => ({})) }),
  },
  {
    what: "key of a record in `Produce`",
    bound: 65_536,
    unit: "bytes",
    code: REQUEST,
    ask: (bytes) => record({ key: Buffer.alloc(bytes) }),
  },
  {
    what: "headers of a record in `Produce`",
    bound: 64,
    code: REQUEST,
    ask: (count) => record({ headers: many(count, (n) => ({ key: `h${n}` })) }),
  },
  {
    what: "name of a header in `Produce`",
    bound: 1_024,
    unit: "bytes",
    code: REQUEST,
    ask: (bytes) => record({ headers: [{ key: "h".repeat(bytes) }] }),
  },
  {
    what: "value of a header in `Produce`",
    bound: 65_536,
    unit: "bytes",
    code: REQUEST,
    ask: (bytes) => record({ headers: [{ key: "h", value: Buffer.alloc(bytes) }] }),
  },
  {
    what: "records in one `Fetch` response",
    bound: 10_000,
    code: REQUEST,
    ask: (count) => fetch({ maxRecords: count }),
  },
  {
    what: "bytes of one `Fetch` response",
    bound: 8 * MIB,
    unit: "bytes",
    code: REQUEST,
    ask: (bytes) => fetch({ maxBytes: bytes }),
  },
  {
    what: "message of a consume stream",
    bound: 8 * MIB,
    unit: "bytes",
    code: REQUEST,
    ask: (bytes, waitMs) => consume({ open: { maxMessageBytes: bytes } }, waitMs),
  },
  {
    what: "partitions in one command to subscribe",
    bound: 1_000,
    code: REQUEST,
    ask: (count, waitMs) =>
      consume(
        {
          subscribe: { partitions: many(count, (subscription) => ({ subscription, ...PLACE })) },
        },
        waitMs,
      ),
  },
  {
    what: "subscriptions of one consume stream",
    bound: 50_000,
    code: REQUEST,
    ask: subscribe,
  },
  {
    what: "subscriptions in one command to pause",
    bound: 10_000,
    code: REQUEST,
    ask: (count, waitMs) => consume({ pause: { subscriptions: many(count, (n) => n) } }, waitMs),
  },
  {
    what: "subscriptions in one grant of credit",
    bound: 10_000,
    code: REQUEST,
    ask: (count, waitMs) =>
      consume(
        { credit: { subscriptions: many(count, (n) => ({ subscription: n, bytes: 1 })) } },
        waitMs,
      ),
  },
  {
    what: "topics and prefixes of a group member",
    bound: 1_000,
    code: REQUEST,
    ask: (count, waitMs) => join({ topics: many(count, (n) => `t${n}`) }, waitMs),
  },
  {
    what: "session timeout of a group member",
    bound: 1_800_000,
    unit: "ms",
    code: REQUEST,
    ask: (sessionTimeoutMs, waitMs) => join({ sessionTimeoutMs }, waitMs),
  },
  {
    what: "offsets in one commit",
    bound: 10_000,
    code: REQUEST,
    ask: (count) => commit(many(count, (partition) => ({ ...PLACE, partition, offset: 1 }))),
  },
  {
    what: "metadata of a committed offset",
    bound: 4_096,
    unit: "bytes",
    code: REQUEST,
    ask: (bytes) => commit([{ ...PLACE, offset: 1, metadata: "m".repeat(bytes) }]),
  },
  {
    what: "metadata of all offsets in one commit",
    bound: 262_144,
    unit: "bytes",
    code: REQUEST,
    ask: commitText,
  },
  {
    what: "events in one `Append`",
    bound: 10_000,
    code: REQUEST,
    ask: (count) => call("StreamService/Append", { topic: TOPIC, events: many(count, () => ({})) }),
  },
  {
    what: "keys in one `AppendMany`",
    bound: 250,
    code: REQUEST,
    ask: (count) =>
      call("StreamService/AppendMany", {
        ...NO_STREAM,
        streams: many(count, () => ({ events: [{}] })),
      }),
  },
  {
    what: "offsets in one `DescribeErasure`",
    bound: 1_000,
    code: REQUEST,
    ask: (count) =>
      call("AdminService/DescribeErasure", {
        topic: NO_STREAM.topic,
        offsets: many(count, () => 0),
      }),
  },
  {
    what: "a message id",
    bound: 1_024,
    unit: "bytes",
    code: REQUEST,
    ask: (bytes) =>
      call("StreamService/Append", { ...NO_STREAM, events: [{ id: "i".repeat(bytes) }] }),
  },
  {
    what: "records in one `Read`",
    bound: 10_000,
    code: REQUEST,
    ask: (maxRecords) => call("StreamService/Read", { ...NO_STREAM, maxRecords }),
  },
  {
    what: "entities in one `List`",
    bound: 10_000,
    code: REQUEST,
    ask: (maxEntities) => call("StreamService/List", { ...NO_STREAM, maxEntities }),
  },
];
