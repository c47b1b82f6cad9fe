// Groups of Java's client and of librdkafka, each with both group protocols, go on reading while
// their members restart and their coordinators move. GROUP_ROUNDS sets how often.
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { ClientProcess } from "./client-process.ts";
import { javaClients, pythonClients } from "./clients.ts";
import { GroupWork, numbersOf } from "./group-work.ts";
import { builtJavaClients, pythonWithClients } from "../../kit/outside/kafka/installed-clients.ts";
import { StratalogServer } from "./stratalog-server.ts";
import { WatchedGroup } from "./watched-group.ts";

const ROUNDS = Number(process.env["GROUP_ROUNDS"] ?? 20);
const PARTITIONS = 4;
const PAUSE_MS_MAX = 15_000;
const SEND_EVERY_MS = 500;
/** Longer than the interval of heartbeats, by which members notice that their coordinator moved. */
const DRAINED_MS = 6_000;
const TIMEOUT_MS = 120_000 + ROUNDS * 120_000;

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "groups of Java's client and librdkafka through restarts and drains",
  reason: "they need Python 3.15, Java 25 and Maven 3.10: STRATALOG_REQUIRE=kafka-clients",
});
const clients = isPossible
  ? [
      ...javaClients(await builtJavaClients(["4.4.0"])),
      ...pythonClients(await pythonWithClients()).filter(({ name }) => name === "confluent"),
    ]
  : [];
const kinds = clients.flatMap((client) => {
  return ["classic", "consumer"].map((protocol) => ({ client, protocol }));
});

let server: StratalogServer;

beforeAll(async () => {
  if (isPossible) server = await StratalogServer.start();
});

afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

/** Runs `disturb` on one group of each kind, while every partition of their topic gets records. */
async function expectSteadyReading(
  topic: string,
  disturb: (groups: readonly WatchedGroup[]) => Promise<unknown>,
): Promise<void> {
  await server.client.admin().createTopic({ name: topic, partitions: PARTITIONS });
  await using producer = server.client.producer();
  const records = Array.from({ length: PARTITIONS }, (_, partition) => ({ partition, value: "1" }));
  const done = new AbortController();
  const sending = (async () => {
    while (!done.signal.aborted) {
      await Promise.all([producer.sendBatch({ topic, records }), delay(SEND_EVERY_MS)]);
    }
  })();
  const place = { bootstrap: server.bootstrap, topic, partitionCount: PARTITIONS };
  const groups = kinds.map(
    ({ client, protocol }) => new WatchedGroup(client, { ...place, protocol }),
  );
  try {
    await Promise.all(groups.map((group) => group.untilShared()));
    for (const group of groups) group.longestPauseMs = 0;
    await Promise.race([disturb(groups), sending]);
  } finally {
    done.abort();
    await Promise.all(groups.map((group) => group[Symbol.asyncDispose]()));
    await sending;
  }
  const pauses = groups.map(
    ({ name, longestPauseMs }) => `${name} ${Math.round(longestPauseMs)} ms`,
  );
  process.stdout.write(`longest pauses: ${pauses.join(", ")}\n`);
  for (const { name, longestPauseMs, missedCount } of groups) {
    expect(longestPauseMs, name).toBeLessThan(PAUSE_MS_MAX);
    expect(missedCount, name).toBe(0);
  }
}

async function restartMembers(group: WatchedGroup): Promise<void> {
  for (let round = 0; round < ROUNDS; round++) {
    await group.restart(round % 2);
    await group.untilShared();
  }
}

/** Drains brokers until each group has lost its coordinator `ROUNDS` times. */
async function drainCoordinators(groups: readonly WatchedGroup[]): Promise<void> {
  const admin = server.client.admin();
  const coordinatorOf = async ({ name }: WatchedGroup) =>
    (await admin.describeGroup(name)).coordinator;
  const counts = new Map(groups.map((group) => [group, 0]));
  for (const group of groups) {
    while ((counts.get(group) ?? 0) < ROUNDS) {
      const coordinators = await Promise.all(groups.map(coordinatorOf));
      const brokerId = coordinators[groups.indexOf(group)] ?? 0;
      await admin.startDrain(brokerId, 600_000);
      await eventually(`broker ${brokerId} leads nothing`, async () => {
        return (await admin.describeDrain(brokerId)).leaderCount === 0;
      });
      await delay(DRAINED_MS);
      await Promise.all(groups.map((each) => each.untilShared()));
      await admin.endDrain(brokerId);
      for (const each of groups.filter((_, index) => coordinators[index] === brokerId)) {
        counts.set(each, (counts.get(each) ?? 0) + 1);
      }
    }
  }
}

describe.skipIf(!isPossible)("with both group protocols", { timeout: TIMEOUT_MS }, () => {
  it(`${ROUNDS} restarts of one of two members leave no partition unread for long`, async () => {
    await expectSteadyReading("restarts", (groups) => Promise.all(groups.map(restartMembers)));
  });

  it(`${ROUNDS} drains of the coordinator leave no partition unread for long`, async () => {
    await expectSteadyReading("drains", drainCoordinators);
  });

  for (const { client, protocol } of kinds) {
    it(`${client.name} (${protocol}) commits for partitions that it chose itself`, async () => {
      const name = `chosen-${client.name}-${protocol}`;
      await server.client.admin().createTopic({ name, partitions: PARTITIONS });
      const work = new GroupWork(server, name, name);
      const seen: number[] = [];
      for (let run = 0; run < 2; run++) {
        await using reader = new ClientProcess(
          client.command,
          "assign",
          server.bootstrap,
          name,
          name,
          protocol,
        );
        await work.round([reader]);
        await work.settled(0);
        await reader.stop();
        seen.push(...numbersOf(reader));
      }
      expect(seen.toSorted((a, b) => a - b)).toEqual(work.numbers());
    });
  }
});
