import { join } from "node:path";
import { decodeUtf8 } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment } from "@stratalog/broker";
import { LogStore } from "@stratalog/log-store";
import { type GroupLog } from "@stratalog/log-store/testing";
import { decodeBatch } from "@stratalog/record-batch";
import type { BrokerPlan } from "../clusters/broker-process.ts";

const READ_BYTES = 1024 * 1024;

/**
 * What one broker that is stopped has on its disk of a topic, by partition and offset, read
 * without any broker.
 */
export async function storedRecords(
  plan: BrokerPlan,
  topic: string,
): Promise<ReadonlyMap<string, string>> {
  const records = new Map<string, string>();
  await withStoredLogs(plan, async (logs) => {
    for (const { group, descriptor, state, reason } of logs.groups()) {
      if (descriptor.topic !== topic) continue;
      if (state === "damaged") throw new Error(`group ${group} is damaged: ${reason}`);
      const { partition = 0 } = descriptor;
      await readLog(logs.view(group), partition, (offset, value) =>
        records.set(`${partition}/${offset}`, value),
      );
    }
  });
  return records;
}

/** Opens the logs of a stopped broker for the time of an action. */
export async function withStoredLogs(
  plan: BrokerPlan,
  action: (logs: LogStore) => Promise<void>,
): Promise<void> {
  const directory = join(plan.directory, "data");
  const flags = [`node.id=${plan.id}`, `data.dir=${directory}`, "log.level=silent"];
  const environment = nodeEnvironment(loadBrokerConfig({ flags }));
  const keyValue = await environment.openKeyValueStore(join(directory, "kv"));
  const logs = await LogStore.open({
    ...environment,
    keyValue,
    directory,
    walFileBytes: 1024 * 1024,
    onFatal: (error) => {
      throw error;
    },
  });
  try {
    await action(logs);
  } finally {
    await logs.close();
    await keyValue.close();
  }
}

/** Visits every record of a log in order. */
export async function readLog(
  log: GroupLog,
  partition: number,
  visit: (offset: number, value: string) => void,
): Promise<void> {
  let fromOffset = log.logStartOffset;
  const endOffset = log.nextOffset;
  while (fromOffset < endOffset) {
    const read = await log.readBatches({ fromOffset, endOffset, maxBytes: READ_BYTES });
    if (read.kind !== "batches" || read.batches.length === 0) {
      throw new Error(`partition ${partition} cannot be read at ${fromOffset} of ${endOffset}`);
    }
    for (const batch of read.batches) {
      for (const { offset, value } of decodeBatch(batch, 0)) {
        visit(offset, value === null ? "" : decodeUtf8(value));
      }
    }
    fromOffset = read.nextOffset;
  }
}
