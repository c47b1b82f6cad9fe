import { randomBytes } from "node:crypto";
import { callLeader, machineClock, machineTimers } from "@stratalog/base";
import type { ConsumedRecord, Stratalog } from "@stratalog/client";
import type { LetterRecord, RedriveCluster } from "@stratalog/client/internal";

const CALL_LIMITS = { timeoutMs: 10_000 };
const READ_BYTES_MAX = 1024 * 1024;
const READ_RECORDS_MAX = 1_000;

/** Only reads take the signal, because a transaction that is left open holds up readers. */
export function redriveClusterOf(client: Stratalog, signal: AbortSignal): RedriveCluster {
  const call: RedriveCluster["call"] = (service, method, request) =>
    callLeader(undefined, async (brokerId) => {
      const connection = await client.connection({ brokerId });
      return await connection.call(service, method, request, CALL_LIMITS);
    });
  return {
    call,
    callInOrder: async (calls) => {
      // The type of a call ties its request to its method, which the compiler loses here.
      for (const { service, method, request } of calls) {
        await call(service, method as never, request as never);
      }
    },
    read: async (topic, { partition, start, end }) => {
      const range = { partitions: [partition], from: { offset: start }, to: { offset: end } };
      const records: LetterRecord[] = [];
      let sizeBytes = 0;
      for await (const record of client.replay({ topic, ...range, signal })) {
        records.push(letterRecordOf(record));
        sizeBytes += record.valueBytes?.length ?? 0;
        if (sizeBytes >= READ_BYTES_MAX || records.length >= READ_RECORDS_MAX) break;
      }
      return records;
    },
    clock: machineClock,
    timers: machineTimers,
    random: { bytes: randomBytes },
  };
}

/** A record of the SDK as a redrive takes it. */
export function letterRecordOf(record: ConsumedRecord): LetterRecord {
  const { partition, offset, timestamp, keyBytes: key, valueBytes: value, headers } = record;
  return { partition, offset: Number(offset), timestampMs: timestamp, key, value, headers };
}
