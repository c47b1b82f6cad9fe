import { fetchApi, heartbeatApi, produceApi } from "@stratalog/kafka-protocol";
import { testBatch } from "@stratalog/partition/testing";
import { fakeKafkaGroups } from "@stratalog/services/testing";
import { expect, it } from "vitest";
import { QuotaGate } from "./quota-gate.ts";
import { fetchOfOrders, startSecuredKafkaPort } from "../testing/secured-kafka-port.ts";
import type { WireClient } from "../testing/wire-client.ts";

const BATCH_BYTES = testBatch().length;
const MEMBER = { groupId: "billing", generationId: 1, memberId: "m" };

function produce(client: WireClient) {
  const topicData = [{ name: "orders", partitionData: [{ index: 0, records: testBatch() }] }];
  return client.call(produceApi, 9, { acks: -1, timeoutMs: 5_000, topicData });
}

/** A port whose user may move one batch a second, and is `debtSeconds` over that. */
async function startInDebt(rate: "produce" | "fetch", debtSeconds: number) {
  const port = await startSecuredKafkaPort();
  port.coordinator.kafkaGroups = fakeKafkaGroups({ heartbeat: async () => ({ ok: true }) });
  const principal = await port.secured.user("adm", { quota: { [rate]: BATCH_BYTES } });
  const client = await port.connectAs("adm", "write topic *", "read topic *", "read group *");
  port.services.quotas.charge(principal, rate, (2 + debtSeconds) * BATCH_BYTES);
  const untilSlowed = () => expect.poll(() => port.services.quotas.usage()[0]?.isSlowed).toBe(true);
  return { ...port, client, principal, untilSlowed };
}

it("a producer that ignores the throttle time is held to its rate, in order", async () => {
  await using port = await startInDebt("produce", 1);
  const answers = [0, 1, 2].map(() => produce(port.client));
  await port.untilSlowed();
  for (const [offset, answer] of answers.entries()) {
    expect(port.cluster.harness("orders", 0).replica.highWatermark).toBe(offset);
    port.time.advance(1_000);
    expect(await answer).toMatchObject({
      throttleTimeMs: 1_000,
      responses: [{ partitionResponses: [{ baseOffset: offset }] }],
    });
  }
});

it("a heartbeat behind a waiting batch is answered without any time passing", async () => {
  await using port = await startInDebt("produce", 5);
  const waiting = produce(port.client);
  await port.untilSlowed();
  expect(await port.client.call(heartbeatApi, 4, MEMBER)).toEqual({
    errorCode: 0,
    throttleTimeMs: 0,
  });
  expect((await waiting).throttleTimeMs).toBe(0);
});

it("a fetch over the quota is empty and holds up no heartbeat, whatever the debt", async () => {
  await using port = await startInDebt("fetch", 30);
  await produce(port.client);
  const alone = port.client.call(fetchApi, 11, fetchOfOrders());
  await port.untilSlowed();
  port.time.advance(500);
  expect(await alone).toMatchObject({ responses: [], throttleTimeMs: 500 });
  const expedited = port.client.call(fetchApi, 11, fetchOfOrders());
  await port.client.call(heartbeatApi, 4, MEMBER);
  expect(await expedited).toMatchObject({ responses: [], throttleTimeMs: 1 });
  // Another connection keeps the user in debt, which must not starve this one.
  port.services.quotas.charge(port.principal, "fetch", 30 * BATCH_BYTES);
  port.time.advance(30_000);
  expect((await port.client.call(fetchApi, 11, fetchOfOrders())).responses).toHaveLength(1);
});

it("deep in debt, reading stops and heartbeats buy no batches, but no wait exceeds 15 s", async () => {
  await using port = await startInDebt("produce", 100);
  const gate = new QuotaGate(
    port.services.quotas,
    { clock: port.time, timers: port.time },
    () => {},
  );
  expect(gate.pass(port.principal, "produce")).toBe("wait");
  expect(gate.stopsReading(100_000)).toBe(true);
  expect(gate.throttleMs(port.principal, "produce")).toBe(15_000);
  gate.noteQueued("joinGroup");
  expect(gate.pass(port.principal, "produce")).toBe("wait");
  port.time.advance(15_000);
  expect(gate.pass(port.principal, "produce")).toBe("over-quota");
});
