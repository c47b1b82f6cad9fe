// Kafka's clients for Node against a broker that enforces rights.
import { inspect } from "node:util";
import { DEADLINES } from "@stratalog/base/testing";
import { Producer } from "@platformatic/kafka";
import kafkajs, { type SASLOptions } from "kafkajs";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { canMakeCertificates, pemOf } from "../../kit/clusters/certificates.ts";
import { PASSWORD, type SecuredServer, startSecuredServer } from "./secured-server.ts";

const MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"] as const;
const messages = [{ value: "one" }];

let server: SecuredServer;

function kafkaBy(sasl: SASLOptions) {
  const ssl = { ca: pemOf(server.directory, "ca.crt") };
  return new kafkajs.Kafka({
    brokers: server.brokers,
    ssl,
    sasl,
    connectionTimeout: DEADLINES.waitMs,
    logLevel: kafkajs.logLevel.NOTHING,
  });
}

function kafkaAs(username: string, mechanism = "PLAIN", password = PASSWORD) {
  return kafkaBy({ mechanism: mechanism.toLowerCase() as "plain", username, password });
}

async function connected<Client extends Record<"connect" | "disconnect", () => Promise<void>>>(
  client: Client,
): Promise<Client> {
  onTestFinished(() => client.disconnect());
  await client.connect();
  return client;
}

describe.skipIf(!canMakeCertificates("logins of Kafka's clients"))("in enforce", () => {
  beforeAll(async () => {
    server = await startSecuredServer(1);
  });
  afterAll(() => server?.stop());

  it.each(MECHANISMS)("kafkajs logs in by %s and learns what it may not do", async (mechanism) => {
    const producer = await connected(kafkaAs("shop", mechanism).producer({ idempotent: true }));
    await producer.send({ topic: "orders", messages });
    await expect(producer.send({ topic: "payroll", messages })).rejects.toThrow(
      "Topic authorization failed",
    );
    const stranger = kafkaAs("shop", mechanism, "wrong").admin({ retry: { retries: 0 } });
    await expect(connected(stranger)).rejects.toThrow("the user name or password is wrong");
  });

  it.each(MECHANISMS)(
    "@platformatic/kafka logs in by %s and learns the same",
    async (mechanism) => {
      const send = async (topic: string, password: string): Promise<string> => {
        const producer = new Producer({
          clientId: "shop",
          bootstrapBrokers: server.brokers,
          retries: 0,
          connectTimeout: DEADLINES.waitMs,
          timeout: DEADLINES.waitMs,
          tls: { ca: pemOf(server.directory, "ca.crt") },
          sasl: { mechanism, username: "shop", password },
        });
        onTestFinished(() => producer.close());
        const sending = producer.send({ messages: [{ topic, value: Buffer.from("one") }] });
        return await sending.then(
          () => "stored",
          (error: unknown) => inspect(error, { depth: 9 }),
        );
      };
      expect(await send("orders", PASSWORD)).toBe("stored");
      expect(await send("payroll", PASSWORD)).toContain("TOPIC_AUTHORIZATION_FAILED");
      expect(await send("orders", "wrong")).toContain("SASL_AUTHENTICATION_FAILED");
    },
  );

  it("kafkajs logs in by a token of the cluster", async () => {
    const listBy = async (value: string) => {
      const kafka = kafkaBy({
        mechanism: "oauthbearer",
        oauthBearerProvider: async () => ({ value }),
      });
      return await (await connected(kafka.admin({ retry: { retries: 0 } }))).listTopics();
    };
    const { token } = await server.access.createToken({ user: "shop", lifetimeMs: 86_400_000 });
    expect(await listBy(token)).toEqual(["orders"]);
    await expect(listBy(`${token}x`)).rejects.toThrow("the token is wrong");
  });

  it("the description of a group lacks the topics that the caller may not see", async () => {
    const consumer = await connected(
      kafkaAs("admin").consumer({ groupId: "shop-mixed", maxWaitTimeInMs: 100 }),
    );
    await consumer.subscribe({ topics: ["orders", "payroll"] });
    const joined = new Promise((resolve) => consumer.on(consumer.events.GROUP_JOIN, resolve));
    await Promise.all([consumer.run({ eachMessage: async () => {} }), joined]);
    const admin = await connected(kafkaAs("shop").admin());
    const member = (await admin.describeGroups(["shop-mixed"])).groups[0]!.members[0]!;
    const { MemberMetadata, MemberAssignment } = kafkajs.AssignerProtocol;
    expect(MemberMetadata.decode(member.memberMetadata)?.topics).toEqual(["orders"]);
    expect(MemberAssignment.decode(member.memberAssignment)?.assignment).toEqual({ orders: [0] });
  });
});
