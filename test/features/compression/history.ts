import type { Stratalog } from "@stratalog/client";
import { expect } from "vitest";
import { orderEvents, SINGLE_EVENTS } from "../../kit/loads/order-events.ts";

/** Each topic's partitions, and how many records it has for committed and uncommitted readers. */
export const TOPICS = {
  /** Single events. Each is the effect of the one before it, which is in another partition. */
  causes: { partitions: 3, count: 1_500, uncommittedCount: 1_500 },
  /** Committed and aborted transactions between plain records. */
  payments: { partitions: 1, count: 880, uncommittedCount: 920 },
  /** An open transaction after 400 records. */
  pending: { partitions: 1, count: 400, uncommittedCount: 801 },
  /** The first 130 records are deleted. */
  trimmed: { partitions: 1, count: 470, uncommittedCount: 470 },
  /** Single events and large batches with a key index. */
  accounts: { partitions: 1, count: 1_801, uncommittedCount: 1_801 },
  /** Batches of each codec between single events. */
  codecs: { partitions: 1, count: 660, uncommittedCount: 660 },
};

/** The timestamp of the event with the number 0. The others follow at 10 ms each. */
export const START_MS = Date.now() - 3_600_000;

const recordsOf = (from: number, to: number) =>
  orderEvents(from, to).map((value, at) => ({
    key: `account-${(from + at) % 7}`,
    value,
    headers: { source: "shop" },
    timestamp: START_MS + 10 * (from + at),
  }));

/** Fills the topics, which stay plain. The result commits the open transaction. */
export async function writeHistory(log: Stratalog): Promise<() => Promise<void>> {
  const config = { "segment.compression.delay.ms": "-1", "segment.ms": "1000" };
  for (const [name, { partitions }] of Object.entries(TOPICS)) {
    await log.admin().createTopic({ name, partitions, keyIndex: name === "accounts", config });
  }
  const single = log.producer(SINGLE_EVENTS);
  const batching = log.producer({ compression: "none", transactionTimeoutMs: 600_000 });
  const sendSingly = (topic: keyof typeof TOPICS, from: number, to: number) =>
    Promise.all(
      recordsOf(from, to).map((record, at) =>
        single.send({ topic, partition: at % TOPICS[topic].partitions, ...record }),
      ),
    );

  await sendSingly("causes", 0, 1_500);

  // Only some blocks get an aborted batch, because the others take another path.
  for (let from = 0; from < 920; from += 115) {
    await sendSingly("payments", from, from + 95);
    const isAborted = from === 115 || from === 805;
    const ending = batching.transaction(async (tx) => {
      await tx.sendBatch({ topic: "payments", records: recordsOf(from + 95, from + 115) });
      if (isAborted) throw new Error("on purpose");
    });
    await (isAborted ? expect(ending).rejects.toThrow("on purpose") : ending);
  }

  await sendSingly("trimmed", 0, 600);
  await log.admin().deleteRecords("trimmed", { before: { offset: 130 } });

  // These batches have about 50 and 270 KB, and one record has 200 KB.
  await sendSingly("accounts", 0, 400);
  await batching.sendBatch({ topic: "accounts", records: recordsOf(400, 550) });
  await batching.sendBatch({ topic: "accounts", records: recordsOf(550, 1_400) });
  const [large] = recordsOf(1_400, 1_401);
  await batching.send({ topic: "accounts", ...large, value: `[${orderEvents(0, 700).join()}]` });
  await sendSingly("accounts", 1_401, 1_801);

  for (const [at, compression] of (["gzip", "lz4", "zstd"] as const).entries()) {
    await sendSingly("codecs", 220 * at, 220 * at + 200);
    const records = recordsOf(220 * at + 200, 220 * at + 220);
    await log.producer({ compression }).sendBatch({ topic: "codecs", records });
  }

  await sendSingly("pending", 0, 400);
  const [stored, decided] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const open = batching.transaction(async (tx) => {
    await tx.send({ topic: "pending", ...recordsOf(400, 401)[0] });
    stored.resolve();
    await decided.promise;
  });
  await Promise.race([stored.promise, open]);
  await sendSingly("pending", 401, 801);
  return async () => {
    decided.resolve();
    await open;
  };
}
