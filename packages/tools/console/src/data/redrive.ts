import { CodedError, encodeBase64 } from "@stratalog/base";
import { readDeadLetter } from "@stratalog/client";
import {
  listEveryGroup,
  Redrive,
  RedriveCheck,
  type RedriveCluster,
  redriveGroupOf,
} from "@stratalog/client/internal";
import { browserClock, browserTimers } from "../browser/browser-time.ts";
import { inWorker } from "../browser/worker-client.ts";
import type { PlacedRecord } from "../core/record-row.ts";
import { hasKeyIndex } from "../core/topic-settings.ts";
import { callApi, callInOrder } from "./api.ts";
import { findGroup, type Mailbox } from "./dead-letters.ts";
import { may, type RequiredPermission } from "./session.ts";

const CLUSTER: RedriveCluster = {
  // The names of the methods are unique, and of a redrive's messages only `produce` has bytes.
  call: (_service, method, request) => callApi(method as never, request as never) as never,
  callInOrder: (calls) =>
    callInOrder(
      calls.map(({ method, request }) => {
        const batch = "batch" in request && request.batch && { batch: encodeBase64(request.batch) };
        return { method, request: { ...request, ...batch } };
      }),
    ),
  read: (topic, span) => inWorker("readSome", topic, span),
  clock: browserClock,
  timers: browserTimers,
  random: { bytes: (length) => crypto.getRandomValues(new Uint8Array(length)) },
};

export const ALREADY_SENT = new CodedError(
  "STATE_CHANGED",
  "this dead letter was already sent back or has expired",
);

/** What sending letters back takes. */
export function redrivePermissions(topic: string, origin?: string): readonly RequiredPermission[] {
  const produce: RequiredPermission = origin === undefined ? ["produce"] : ["produce", origin];
  return [["fetch", topic], ["commitOffsets", redriveGroupOf(topic)], produce];
}

/**
 * Sends back the letters that wait in `mailbox`, and yields the counts of each transaction. Letters
 * that fail again arrive beyond its ends and are left for the next redrive.
 */
export async function* sendAllBack(
  { topic, partitions }: Mailbox,
  stop: AbortSignal,
): AsyncGenerator<{ sentCount: number; skippedCount: number }> {
  const spans = partitions.filter(({ waitingCount }) => waitingCount > 0);
  for await (const records of newRedrive(topic, stop).sendAll(spans)) {
    const sentCount = records.filter(({ headers }) => readDeadLetter(headers)).length;
    yield { sentCount, skippedCount: records.length - sentCount };
  }
}

/** Sends one letter back. Rejects with STATE_CHANGED if it was sent back before. */
export async function sendOneBack(
  { topic, partitions }: Mailbox,
  record: PlacedRecord,
  stop: AbortSignal,
): Promise<void> {
  const start = partitions.find(({ partition }) => partition === record.partition)?.start;
  if (start === undefined) {
    throw new CodedError("LEADER_NOT_AVAILABLE", `${topic}/${record.partition} has no leader`);
  }
  if (await newRedrive(topic, stop).sendOne(record, start)) return;
  throw ALREADY_SENT;
}

function newRedrive(topic: string, signal: AbortSignal): Redrive {
  const readers = newRedriveCheck();
  return new Redrive(CLUSTER, {
    topic,
    signal,
    check: async (records) => {
      for (const { headers } of records) {
        const letter = readDeadLetter(headers);
        if (letter !== undefined) await readers.demandOnlyReader(letter);
      }
    },
  });
}

function newRedriveCheck(): RedriveCheck {
  return new RedriveCheck({
    hasKeyIndex: async (name) => {
      const { topic } = await callApi("describeTopic", { name });
      return topic !== null && hasKeyIndex(topic);
    },
    queuesOn: async (topic) => (await callApi("listQueues", { topic })).queues,
    groups: async () => {
      if (!may("describeGroup", "*")) return undefined;
      const { brokers } = await callApi("getMetadata", {});
      const ids = await listEveryGroup(brokers, (broker) => callApi("listGroups", {}, { broker }));
      const found = await Promise.all(ids.map((groupId) => findGroup(groupId)));
      return found.filter((group) => group !== undefined);
    },
  });
}
