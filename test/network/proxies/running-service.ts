import type { Stratalog } from "@stratalog/client";
import { expect } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";

const PARTITIONS = [0, 1, 2];

/** What a service may run besides its readers. Earlier releases lack some of these. */
export type Feature = "worker" | "transform" | "wait";

/**
 * Starts a group consumer, a live view and the given features on `reader`. They then wait, so that
 * they meet each fault with silent streams. The returned function sends them one record for each
 * partition, and resolves when all have arrived. It rejects if any of them has ended.
 */
export async function startService(
  { writer, reader }: { readonly writer: Stratalog; readonly reader: Stratalog },
  features: readonly Feature[] = ["worker", "transform", "wait"],
): Promise<(round: string) => Promise<void>> {
  const admin = writer.admin();
  const partitions = PARTITIONS.length;
  for (const name of ["orders", "invoices"]) await admin.createTopic({ name, partitions });
  const seen = new Set<string>();
  const failures: unknown[] = [];
  const watch = (running: Promise<unknown>): void => void running.catch((e) => failures.push(e));
  const noteAs = (who: string) => (record: { text(): string | null }) =>
    void seen.add(`${who} ${record.text()}`);
  const member = (group: string, topic: string) =>
    reader.consumer({ group, topics: [topic], from: "earliest" });

  watch(member("consumer", "orders").run({ handler: noteAs("consumer") }));
  const view = await reader.materialize({ topic: "orders", follow: true, fold: () => true });
  watch(view.closed);
  if (features.includes("transform")) {
    const handler = (record: { text(): string | null }) => [
      { topic: "invoices", value: record.text() },
    ];
    watch(member("transform", "orders").transform({ handler }));
    watch(member("invoices", "invoices").run({ handler: noteAs("transform") }));
  }
  if (features.includes("worker")) {
    await admin.createQueue({ name: "mail", partitions });
    watch((await reader.queue({ name: "mail" }).work({ handler: noteAs("worker") })).finished);
  }
  if (features.includes("wait")) {
    await admin.createQueue({ name: "reports", partitions: 1, keepResultsMs: 3_600_000 });
  }
  const reports = writer.queue({ name: "reports" });
  /** Waits for a job that gets no worker before the next round. */
  const beginWait = async (): Promise<void> => {
    const { address } = await reports.add({ value: "report" });
    const ended = reader.queue({ name: "reports" }).result(address);
    watch(ended.then(() => PARTITIONS.forEach((each) => seen.add(`wait ${current}/${each}`))));
  };
  let current = "";
  if (features.includes("wait")) await beginWait();

  const producer = writer.producer();
  return async (round) => {
    current = round;
    const values = PARTITIONS.map((partition) => `${round}/${partition}`);
    for (const [partition, value] of values.entries()) {
      await producer.send({ topic: "orders", partition, key: value, value });
      if (features.includes("worker")) await writer.queue({ name: "mail" }).add({ value });
    }
    const worker = features.includes("wait") ? await reports.work({ handler() {} }) : undefined;
    const missing = (): string[] =>
      values.flatMap((value) => [
        ...(view.get(value) === true ? [] : [`view ${value}`]),
        ...["consumer", ...features].map((who) => `${who} ${value}`).filter((it) => !seen.has(it)),
      ]);
    await eventually(
      () => `these arrive: ${missing().join(", ")}`,
      () => failures.length > 0 || missing().length === 0,
    );
    expect(failures).toEqual([]);
    await worker?.close();
    if (features.includes("wait")) await beginWait();
  };
}
