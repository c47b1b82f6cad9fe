// The calls about transactions up to the coordinator's port: their form and pages.
import { DEADLINES } from "@stratalog/base/testing";
import { callUnary } from "@stratalog/protocol";
import type { TransactionCoordinator } from "@stratalog/services";
import { expect, it } from "vitest";
import { startPort } from "../testing/running-port.ts";

const id = { transactionalId: "billing" };
const writer = { ...id, producerId: 2 ** 52 };
const orders = [{ topic: "orders", partitions: [0] }];
const COMMIT = "TRANSACTION_OUTCOME_COMMITTED";

/** A port whose coordinator can only list, so that any other call which reaches it is INTERNAL. */
async function setUp(ids: readonly string[] = []) {
  const listed = ids.map((transactionalId) => ({ transactionalId, phase: "open", partitions: [] }));
  const transactionCoordinator = { list: async () => listed } as unknown as TransactionCoordinator;
  const api = await startPort({ transactionCoordinator });
  const client = api.client("TransactionService");
  const call = (method: string, request: object) =>
    callUnary(Reflect.get(client, method).bind(client), request, {
      deadlineMs: Date.now() + DEADLINES.testMs,
    });
  return { ...api, call };
}

it("a malformed request is refused before it reaches the coordinator", async () => {
  await using api = await setUp();
  const many = [{ topic: "orders", partitions: Array.from({ length: 10_001 }, (_, at) => at) }];
  const add = (topic: string, partition = 0) => ({
    writer,
    partitions: [{ topic, partitions: [partition] }],
  });
  for (const [method, request, says, code = "INVALID_REQUEST"] of [
    ["initTransactions", {}, "is not a valid transactional id"],
    ["initTransactions", { transactionalId: "x".repeat(250) }, "1 to 249 characters"],
    ["describeTransaction", { transactionalId: "a\nb" }, "no control characters"],
    ["initTransactions", { ...id, previous: { epoch: 32_768 } }, "epoch is 32768"],
    ["addToTransaction", { partitions: orders }, "writer is missing"],
    ["addToTransaction", { writer }, "at least one partition or group"],
    ["addToTransaction", { writer, partitions: many }, "partitions has 10001 items"],
    [
      "addToTransaction",
      { writer, groupIds: [""] },
      "is not a valid group name",
      "INVALID_GROUP_ID",
    ],
    ["addToTransaction", add("none"), "no topic none", "UNKNOWN_TOPIC_OR_PARTITION"],
    ["addToTransaction", add("orders", 2), "not 2", "UNKNOWN_TOPIC_OR_PARTITION"],
    ["commitTransactionOffsets", { writer }, "commit is missing"],
    ["endTransaction", { writer }, "outcome must be"],
    ["endTransaction", { writer: { ...writer, number: -1 }, outcome: COMMIT }, "number is -1"],
  ] as const) {
    const refusal = { code, message: expect.stringContaining(says) };
    await expect(api.call(method, request), says).rejects.toMatchObject(refusal);
  }
});

it("a long list comes in pages", async () => {
  const ids = Array.from({ length: 1_001 }, (_, at) => `id-${1_000 + at}`);
  await using api = await setUp(ids);
  const first = { transactions: { length: 1_000 }, nextPageToken: "id-1999" };
  expect(await api.call("listTransactions", {})).toMatchObject(first);
  const rest = { transactions: [{ transactionalId: "id-2000" }], nextPageToken: "" };
  expect(await api.call("listTransactions", { pageToken: "id-1999" })).toMatchObject(rest);
});
