// Options as plain JavaScript programs pass them, without a broker.
import { CodedError } from "@stratalog/base";
import { describe, expect, test } from "vitest";
import { MATERIALIZE_OPTIONS } from "../views/materialize-options.ts";
import { PROJECT_OPTIONS } from "../projections/project-options.ts";
import { type OptionSet, takeOptions } from "../core/options/option-check.ts";
import { CONNECT_OPTIONS, connect } from "./connect.ts";
import { NEW_TOPIC_OPTIONS } from "../admin/new-topic-options.ts";
import { CONSUMER_OPTIONS } from "../groups/consumer-options.ts";
import { RUN_OPTIONS } from "../groups/run-options.ts";
import { PRODUCER_OPTIONS } from "../produce/producer-options.ts";
import { REPLAY_OPTIONS } from "../replay/replay-options.ts";
import type { Stratalog } from "./stratalog.ts";

const brokers = ["127.0.0.1:1"];
const group = { group: "billing", topics: ["orders"] };
const handler = (): void => {};

type Calls = Record<
  "connect" | "producer" | "consumer" | "run" | "replay" | "materialize" | "createTopic",
  (options: never) => unknown
>;

/** Each call that takes options; returns its exception or rejection. */
function callsOf(log: Stratalog): Calls {
  return {
    connect: (options) => connect(options),
    producer: (options) => log.producer(options),
    consumer: (options) => log.consumer(options),
    run: (options) => log.consumer(group).run(options),
    replay: (options) => log.replay(options),
    materialize: (options) => log.materialize(options),
    createTopic: (options) => log.admin().createTopic(options),
  };
}

async function refusalOf(call: keyof Calls, options: unknown): Promise<string> {
  await using log = connect({ brokers, requestTimeoutMs: 100 });
  try {
    // As a program without types calls it.
    await callsOf(log)[call](options as never);
    return "is taken";
  } catch (error) {
    return CodedError.is(error) ? `${error.code}: ${error.message}` : String(error);
  }
}

describe("an option that does not exist", () => {
  test.each<[keyof Calls, object, string]>([
    ["connect", { broker: brokers }, "brokers"],
    ["connect", { brokers, ssl: true }, "tls"],
    ["connect", { brokers, requestTimeout: 1 }, "requestTimeoutMs"],
    ["producer", { compresion: "gzip" }, "compression"],
    ["producer", { "linger.ms": 5 }, "lingerMs"],
    ["producer", { maxInFlightRequests: 1 }, "maxInFlight"],
    ["consumer", { groupId: "billing", topics: ["orders"] }, "group"],
    ["consumer", { ...group, fromBegining: true }, "fromBeginning"],
    ["consumer", { group: "billing", topic: "orders" }, "topics"],
    ["consumer", { ...group, autoCommit: false }, "commit"],
    ["run", { eachMessage: handler }, "handler"],
    ["run", { eachBatch: handler }, "consumer.batches()"],
    ["run", { handler, orderby: "key" }, "orderBy"],
    ["run", { handler, retry: { retries: 3 } }, "attempts"],
    ["replay", { topic: "orders", start: "earliest" }, "from"],
    ["materialize", { topic: "orders", reduce: handler }, "fold"],
    ["createTopic", { name: "orders", partition: 3 }, "partitions"],
    ["createTopic", { topic: "orders" }, "name"],
    ["connect", { brokers, sasl: {} }, "auth"],
    ["connect", { brokers, colour: "red" }, "it takes brokers, clientId"],
    ["producer", { clientId: "shop" }, "pass it to connect"],
    ["consumer", { ...group, readUncommitted: true }, "uncommitted"],
    ["consumer", { ...group, groupId: "billing" }, "group"],
    ["replay", { topic: "orders", filter: handler }, "keys"],
    ["replay", { topic: "orders", prefix: "north-" }, "stream.follow"],
    ["replay", { topic: "orders", direction: "backwards" }, "stream.read"],
  ])("of %s is refused with the right name: %o", async (call, options, name) => {
    expect(await refusalOf(call, options)).toMatch(
      new RegExp(`^INVALID_.* there is no option .*${name}`),
    );
  });
});

describe("an option of the wrong kind", () => {
  test.each<[keyof Calls, unknown, string]>([
    ["connect", undefined, "brokers is missing"],
    ["connect", { brokers: "127.0.0.1:1" }, 'it must be a list of "host:port"'],
    ["connect", { brokers, requestTimeoutMs: "30 s" }, "it must be a number from 1 to 300000"],
    ["producer", { maxInFlight: "6" }, 'maxInFlight is "6"; it must be a number from 1 to 5'],
    ["consumer", { ...group, commit: false }, 'it must be "before"'],
    ["producer", { acks: -1 }, 'it must be "all" or "leader" or "none"'],
    ["producer", { maxInFlight: 6 }, "it must be a number from 1 to 5"],
    ["consumer", { ...group, fromBeginning: "yes" }, "it must be true or false"],
    ["consumer", { group: "billing", topics: "orders" }, "it must be a list of names"],
    ["consumer", { group: "billing", topics: ["a", /b/] }, "topics[1] is a regular expression"],
    ["consumer", { group: "billing", topics: [/orders.*/] }, 'use "topicPrefixes"'],
    ["consumer", { ...group, keys: ["ann"] }, "only log.replay and stream.follow select keys"],
    ["replay", { topic: "orders", keys: [undefined] }, "keys[0] is undefined; keys must be a list"],
    ["consumer", { topics: ["orders"] }, "a consumer needs group and topics, or assign"],
    ["consumer", { ...group, from: "committed" }, 'it must be "earliest"'],
    ["run", {}, "handler is missing"],
    [
      "replay",
      { topic: "orders", from: "newest" },
      'it must be "earliest" or "latest" or { offset }',
    ],
    ["replay", { topic: "orders", from: 0 }, 'it must be "earliest" or "latest" or { offset }'],
    ["createTopic", "orders", "expected an options object"],
    ["createTopic", { name: "orders", config: { "retention.ms": null } }, "has no value"],
  ])("of %s is refused with what it may be: %o", async (call, options, says) => {
    const refusal = await refusalOf(call, options);
    expect(refusal).toMatch(/^INVALID_(?:CONFIG|REQUEST):/);
    expect(refusal).toContain(says);
  });

  test("counts as left out when it is null", async () => {
    expect(await refusalOf("producer", { lingerMs: null, key: null })).toBe("is taken");
  });
});

describe("an option that selects or guards", () => {
  const topic = "orders";
  const filters = ["state", "partition", "fromOffset", "endOffset", "code", "since", "until"];
  const [before, to] = ["latest", "latest"];
  const update = { fold: handler, decide: handler };
  const calls: [names: string[], call: (log: Stratalog, options: object) => unknown][] = [
    [["keys", "partitions"], (log, o) => log.replay({ topic, ...o })],
    [["partitions"], (log, o) => log.materialize({ topic, fold: handler, ...o })],
    [["keys", "prefix"], (log, o) => log.stream({ topic }).follow(o)],
    [["prefix"], (log, o) => log.stream({ topic }).list(o)],
    [["expected"], (log, o) => log.stream({ topic }).append("a", [1], o)],
    [["expected"], (log, o) => log.stream({ topic }).delete("a", o)],
    [["expected"], (log, o) => log.stream({ topic }).update("a", { ...update, ...o })],
    [
      ["expectedOffset"],
      (log, o) => log.producer().append({ topic, partition: 0, records: [{ value: 1 }], ...o }),
    ],
    [filters, (log, o) => log.queue({ name: topic }).peek(o)],
    [[...filters, "max"], (log, o) => log.queue({ name: topic }).purge(o)],
    [[...filters, "max"], (log, o) => log.queue({ name: topic }).revive(o)],
    [["partition", "partitions"], (log, o) => log.admin().deleteRecords(topic, { before, ...o })],
    [["partition", "partitions"], (log, o) => log.admin().deleteOffsets("g", { topic, ...o })],
    [
      ["topic", "topics", "partition", "partitions"],
      (log, o) => log.admin().resetOffsets("g", { to, ...o }),
    ],
    [["prefix"], (log, o) => log.admin().listTopics(o)],
    [["brokers"], (log, o) => log.admin().startScrub(o)],
    [["user"], (log, o) => log.access().createToken(o)],
  ];

  test.each(calls)("is refused without a value: %j, call %$", async (names, call) => {
    await using log = connect({ brokers, requestTimeoutMs: 100 });
    for (const name of names) {
      for (const value of [undefined, null]) {
        await expect(async () => await call(log, { [name]: value })).rejects.toThrow(`${name} is `);
      }
    }
  });
});

test.each<[string, (log: Stratalog) => unknown]>([
  ["follow or to", (log) => log.replay({ topic: "a", follow: true, to: "end" })],
  [
    "has no end",
    (log) => log.materialize({ topic: "a", fold: handler, follow: true, to: { offset: 1 } }),
  ],
  ["assign or topics", (log) => log.consumer({ ...group, assign: [] })],
  ["tx.add", (log) => log.queue({ name: "a", producer: { transactionalId: "b" } })],
  ["always idempotent", (log) => log.stream({ topic: "a", producer: { idempotent: false } })],
  [
    "partition or partitions",
    (log) => log.admin().deleteRecords("a", { before: "latest", partition: 0, partitions: [1] }),
  ],
  [
    "without further fields",
    (log) => log.admin().deleteRecords("a", { before: { partition: 0, offset: 5 } }),
  ],
  ["one object", (log) => log.queue({ name: "a" }).purge({}, { dryRun: true })],
])("options that contradict are refused: %s", async (says, call) => {
  await using log = connect({ brokers, requestTimeoutMs: 100 });
  await expect(async () => await call(log)).rejects.toThrow(says);
});

describe("an option in another form with one meaning", () => {
  const orders = { name: "orders" };
  test.each<[OptionSet, object, object]>([
    [CONNECT_OPTIONS, { brokers: new Set(brokers) }, { brokers }],
    [PRODUCER_OPTIONS, { lingerMs: "5" }, { lingerMs: 5 }],
    [PRODUCER_OPTIONS, { lingerMs: 5n }, { lingerMs: 5 }],
    [PRODUCER_OPTIONS, { lingerMs: "" }, {}],
    [PRODUCER_OPTIONS, { idempotent: "false" }, { idempotent: false }],
    [CONSUMER_OPTIONS, { instanceId: 3 }, { instanceId: "3" }],
    [CONSUMER_OPTIONS, { commit: true }, { commit: "after" }],
    [RUN_OPTIONS, { handler, retry: { attempts: "3" } }, { handler, retry: { attempts: 3 } }],
    [RUN_OPTIONS, { handler, retry: false }, { handler, retry: { attempts: 1 } }],
    [CONSUMER_OPTIONS, { from: new Date(5) }, { from: { timestamp: new Date(5) } }],
    [RUN_OPTIONS, { handler, timeoutMs: 0 }, { handler }],
    [RUN_OPTIONS, { handler, timeoutMs: Infinity }, { handler }],
    [RUN_OPTIONS, { handler, deadLetter: 1 }, { handler, deadLetter: true }],
    [REPLAY_OPTIONS, { topic: "a", partitions: [0, "1"] }, { topic: "a", partitions: [0, 1] }],
    [NEW_TOPIC_OPTIONS, { ...orders, partitions: "3" }, { ...orders, partitions: 3 }],
    [NEW_TOPIC_OPTIONS, { ...orders, partitions: Number.NaN }, orders],
  ])("is converted: %$", (set, given, meant) => {
    expect(takeOptions(set, given)).toStrictEqual(meant);
  });

  test.each<[OptionSet, object]>([
    [CONSUMER_OPTIONS, { ...group, key: { deserialize: String } }],
    [PROJECT_OPTIONS, { ...group, store: { advance: handler }, apply: handler }],
    [MATERIALIZE_OPTIONS, { topic: "orders", fold: handler, key: { deserialize: String } }],
  ])("is not taken for the serde if it is keys: %$", (set, given) => {
    expect(() => takeOptions(set, { ...given, keys: ["ann"] })).toThrow(/select keys$/);
  });

  test("may be a function with methods for a serde", async () => {
    const value = Object.assign(() => {}, { serialize: String });
    expect(await refusalOf("producer", { value })).toBe("is taken");
  });

  test("may be a logger that only warns", async () => {
    const said: string[] = [];
    const logger = { warn: (_: object, text: string) => void said.push(text) };
    const telemetry = { startSpan: () => JSON.parse("broken") };
    const options = { brokers: ["127.0.0.1:1"], requestTimeoutMs: 50, logger, telemetry };
    await using log = connect(options as never);
    await expect(log.producer().send({ topic: "orders", value: "a" })).rejects.toMatchObject({
      code: "BROKER_NOT_AVAILABLE",
    });
    expect(said[0]).toContain("the telemetry threw");
  });
});
