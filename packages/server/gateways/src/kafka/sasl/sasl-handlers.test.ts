import {
  KAFKA_ERRORS,
  NO_UUID,
  fetchApi,
  metadataApi,
  saslHandshakeApi,
} from "@stratalog/kafka-protocol";
import { beginScram, verifiersOf } from "@stratalog/access/scram-client";
import { expect, it } from "vitest";
import {
  ALL_TOPICS,
  fetchOfOrders,
  ISSUED_MS,
  logInByToken,
  sendSasl,
  startSecuredKafkaPort,
} from "../../testing/secured-kafka-port.ts";
import type { WireClient } from "../../testing/wire-client.ts";

const { NONE, SASL_AUTHENTICATION_FAILED, ILLEGAL_SASL_STATE } = KAFKA_ERRORS;
const mechanism = "SCRAM-SHA-512";
const verifiers = await verifiersOf("right");

async function logIn(client: WireClient, user: string, password: string) {
  await client.call(saslHandshakeApi, 1, { mechanism });
  const attempt = beginScram(mechanism, { user, password });
  const { authBytes } = await sendSasl(client, attempt.clientFirst);
  const proof = await attempt.prove(Buffer.from(authBytes).toString());
  return await sendSasl(client, proof!.clientFinal);
}

it("a wrong password and an unknown user get the same answer, and are disconnected", async () => {
  await using port = await startSecuredKafkaPort();
  await port.secured.user("adm", { verifiers });
  const [wrong, unknown] = [await port.connect(), await port.connect()];
  const answer = await logIn(wrong, "adm", "wrong");
  expect(answer.errorCode).toBe(SASL_AUTHENTICATION_FAILED);
  expect(await logIn(unknown, "ext", "wrong")).toEqual(answer);
  await Promise.all([wrong.closed, unknown.closed]);
  expect(await logIn(await port.connect(), "adm", "right")).toMatchObject({
    errorCode: NONE,
    sessionLifetimeMs: 0,
  });
});

it.each(["right", "wrong"])("version 0 takes bare messages: a %s password", async (password) => {
  await using port = await startSecuredKafkaPort();
  await port.secured.user("adm", { verifiers });
  const client = await port.connect();
  await client.call(saslHandshakeApi, 0, { mechanism });
  const attempt = beginScram(mechanism, { user: "adm", password });
  const proof = await attempt.prove((await client.callBare(attempt.clientFirst))!);
  const isRight = password === "right";
  expect(await client.callBare(proof!.clientFinal)).toBe(isRight ? proof!.serverFinal : undefined);
  if (isRight) await client.call(metadataApi, 9, ALL_TOPICS);
});

it.each(["PLAIN", "GSSAPI"])("%s is refused on a port without TLS", async (mechanism) => {
  await using port = await startSecuredKafkaPort();
  const client = await port.connect();
  expect(await client.call(saslHandshakeApi, 1, { mechanism })).toEqual({
    errorCode: KAFKA_ERRORS.UNSUPPORTED_SASL_MECHANISM,
    mechanisms: ["SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"],
  });
  await client.closed;
});

it("steps in the wrong order end the connection", async () => {
  await using port = await startSecuredKafkaPort();
  await port.secured.change({ type: "set-mode", mode: "open" });
  const begin = (client: WireClient) => client.call(saslHandshakeApi, 1, { mechanism });
  const ask = (client: WireClient) => client.call(metadataApi, 9, ALL_TOPICS);
  expect((await sendSasl(await port.connect(), "n,,n=a,r=b")).errorCode).toBe(ILLEGAL_SASL_STATE);
  for (const first of [begin, ask]) {
    const client = await port.connect();
    await first(client);
    expect((await begin(client)).errorCode).toBe(ILLEGAL_SASL_STATE);
    await client.closed;
  }
  const halfway = await port.connect();
  await begin(halfway);
  await expect(ask(halfway)).rejects.toThrow("closed");
});

it("a request without a login closes the connection, with one line in the log", async () => {
  await using port = await startSecuredKafkaPort();
  await expect((await port.connect()).call(metadataApi, 9, ALL_TOPICS)).rejects.toThrow("closed");
  expect(port.warnings).toMatchObject([
    { reason: expect.stringContaining("requires authentication") },
  ]);
});

it("a large request is read only after the login", async () => {
  await using port = await startSecuredKafkaPort();
  const stranger = await port.connect();
  stranger.sendBytes(Buffer.from("00010001", "hex"));
  await stranger.closed;
  const topics = Array.from({ length: 999 }, () => ({ name: "a".repeat(99), topicId: NO_UUID }));
  await (await port.connectAs("adm")).call(metadataApi, 9, { ...ALL_TOPICS, topics });
});

it("a broker that may not know the user yet closes without an error", async () => {
  await using port = await startSecuredKafkaPort();
  port.cluster.isCurrent = false;
  await expect(logIn(await port.connect(), "adm", "right")).rejects.toThrow("closed");
});

it("a connection ends with its token, unless the same user renews the login", async () => {
  await using port = await startSecuredKafkaPort();
  const [renewing, expiring, changing] = [
    await port.connectAs("adm"),
    await port.connectAs("adm"),
    await port.connectAs("adm"),
  ];
  expect((await logInByToken(changing, "admin")).errorCode).toBe(SASL_AUTHENTICATION_FAILED);
  const { sessionId } = await renewing.call(fetchApi, 11, { ...fetchOfOrders(), sessionEpoch: 0 });
  port.time.advance(ISSUED_MS - 1);
  expect((await logInByToken(renewing, "adm")).sessionLifetimeMs).toBe(ISSUED_MS);
  port.time.advance(1);
  await Promise.all([expiring.closed, changing.closed]);
  const next = await renewing.call(fetchApi, 11, {
    ...fetchOfOrders(),
    sessionId,
    sessionEpoch: 1,
  });
  expect(next.errorCode).toBe(KAFKA_ERRORS.FETCH_SESSION_ID_NOT_FOUND);
});

it("a disabled user's connection closes while its fetch waits; a login under way goes on", async () => {
  await using port = await startSecuredKafkaPort();
  const newcomer = await port.connect();
  const client = await port.connectAs("adm", "read topic orders");
  client.send(fetchApi, 11, { ...fetchOfOrders(), maxWaitMs: 600_000 });
  await expect.poll(() => port.services.clients.usersOf("orders")).toHaveLength(1);
  await port.secured.user("adm", { isEnabled: false });
  await client.closed;
  expect((await logInByToken(newcomer, "admin")).errorCode).toBe(NONE);
});

it("a user has no more connections than its quota, and a renewal takes none", async () => {
  await using port = await startSecuredKafkaPort();
  await port.secured.user("adm", { quota: { connections: 1 } });
  const first = await port.connectAs("adm");
  await expect(port.connectAs("adm")).rejects.toThrow("closed");
  expect((await logInByToken(first, "adm")).errorCode).toBe(NONE);
  first[Symbol.dispose]();
  await expect.poll(() => port.port.connectionCount).toBe(0);
  await port.connectAs("adm");
});
