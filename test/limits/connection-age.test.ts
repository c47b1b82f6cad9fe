// Connections that are closed for their age, again and again, under producers and consumers: the
// SDK goes on without an error, and keeps its guarantees.
import { setTimeout as delay } from "node:timers/promises";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type ConsumedRecord, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../kit/waits/eventually.ts";
import { LimitedBroker, TOPIC } from "./limited-broker.ts";

/** The producers send until streams of each of these methods have ended this often for their age. */
const AGED_MIN = 5;
const METHODS = ["ProduceStream", "Consume", "GroupSession"];
const AGE_MS = 400;
const GROUP = "aged";

let broker: LimitedBroker;

beforeAll(async () => {
  broker = await LimitedBroker.start({
    "connection.max.age.ms": AGE_MS,
    "group.initial.rebalance.delay.ms": 0,
    "group.reconnect.ms": DEADLINES.requestMs,
    "log.level": "silent",
  });
});

afterAll(() => broker[Symbol.asyncDispose]());

async function collect(records: AsyncIterable<ConsumedRecord>, into: string[]): Promise<void> {
  for await (const record of records) into.push(record.text() ?? "");
}

/** Streams of a method that were ended so far because their connection was old. */
function agedCount(method: string): Promise<number> {
  const labels = `method="[^"]*${method}",code="BROKER_NOT_AVAILABLE"`;
  return broker.metric(`grpc_streams_ended_total\\{${labels}\\}`);
}

async function untilAged(): Promise<void> {
  for (const method of METHODS) {
    const hasAged = async () => (await agedCount(method)) >= AGED_MIN;
    await eventually(`streams of ${method} have aged`, hasAged, { pollMs: AGE_MS });
  }
}

/** Sends one record after the other until the signal; gives what was acknowledged. */
async function sendFor(
  client: Stratalog,
  name: string,
  idempotent: boolean,
  stop: AbortSignal,
): Promise<string[]> {
  await using producer = client.producer({ idempotent });
  const sent: string[] = [];
  while (!stop.aborted) {
    const values = Array.from({ length: 20 }, (_, index) => `${name} ${sent.length + index}`);
    await Promise.all(
      values.map((value) => producer.send({ topic: TOPIC, partition: sent.length % 2, value })),
    );
    sent.push(...values);
    await delay(2);
  }
  return sent;
}

describe("connections that age", () => {
  it("cost neither an error nor a record, of producers, of groups or of readers", async () => {
    await using client = connect({
      brokers: [`127.0.0.1:${broker.target.ports.client}`],
      requestTimeoutMs: DEADLINES.requestMs,
    });
    const assign = [0, 1].map((partition) => ({ topic: TOPIC, partition, offset: 0n }));
    const [grouped, assigned]: [string[], string[]] = [[], []];
    const member = client.consumer({ group: GROUP, topics: [TOPIC], fromBeginning: true });
    const went: unknown[] = [];
    member.on("revoked", (_partitions, reason) => void went.push(reason));
    const reader = client.consumer({ assign });
    const reading = [collect(member, grouped), collect(reader, assigned)];

    const stop = new AbortController();
    const [once, plain] = await Promise.all([
      sendFor(client, "once", true, stop.signal),
      sendFor(client, "plain", false, stop.signal),
      untilAged().finally(() => stop.abort()),
    ]);
    const sent = [...once, ...plain];
    await eventually("all is read", () => Math.min(grouped.length, assigned.length) >= sent.length);
    // What repeats would come now.
    await delay(500);
    expect(went).toEqual([]);
    await member.close();
    await reader.close();
    await Promise.all(reading);

    const replayed: string[] = [];
    await collect(client.replay({ topic: TOPIC, to: "end" }), replayed);
    // Nothing breaks in the middle of a batch: also without idempotence nothing is stored twice.
    const wanted = sent.toSorted();
    expect(replayed.toSorted()).toEqual(wanted);
    expect(assigned.toSorted()).toEqual(wanted);
    expect(grouped.toSorted()).toEqual(wanted);
  });
});
