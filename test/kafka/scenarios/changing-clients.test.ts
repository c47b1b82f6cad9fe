import { expect, it } from "vitest";
import { isRequired } from "../../kit/skips.ts";
import { ClientProcess } from "./client-process.ts";
import { javaClients, type KafkaClient, NODE_CLIENTS } from "./clients.ts";
import { GroupWork, numbersOf } from "./group-work.ts";
import { builtJavaClients } from "../../kit/outside/kafka/installed-clients.ts";
import { StratalogServer } from "./stratalog-server.ts";

const SESSION_TIMEOUT_MS = 45_000;
const [kafkajs] = NODE_CLIENTS as readonly [KafkaClient];

/** Kafka's Java client where it can be had, else kafkajs. */
async function firstClient(): Promise<KafkaClient> {
  if (!isRequired("kafka-clients")) return kafkajs;
  const [java] = javaClients(await builtJavaClients(["4.4.0"]));
  if (java === undefined) throw new Error("no Java client");
  return java;
}

it("a group goes on where it was when its programs change from a Kafka client to the SDK and back", async () => {
  const first = await firstClient();
  await using server = await StratalogServer.start({}, 1);
  await server.client.admin().createTopic({ name: "orders", partitions: 6 });
  const work = new GroupWork(server, "orders", "billing");

  /** Lets a client of Kafka read everything new as the group's only member. */
  async function readBy({ command }: KafkaClient): Promise<readonly number[]> {
    const args = ["consume", server.bootstrap, "orders", "billing", SESSION_TIMEOUT_MS] as const;
    const member = new ClientProcess(command, ...args);
    await work.round([member]);
    await work.settled(1);
    await member.stop();
    return numbersOf(member);
  }

  async function readBySdk(): Promise<readonly number[]> {
    const numbers = await work.add();
    const seen: number[] = [];
    const consumer = server.client.consumer({ group: "billing", topics: ["orders"] });
    await consumer.run({
      handler: (record) => {
        seen.push(Number(record.text()));
        if (seen.length === numbers.length) void consumer.close();
      },
    });
    return seen;
  }

  const seen = [await readBy(first), await readBySdk(), await readBy(kafkajs)].flat();
  expect(seen.toSorted((a, b) => a - b)).toEqual(work.numbers());
});
