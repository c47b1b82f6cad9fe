import {
  KAFKA_ERRORS,
  type RequestOf,
  shareAcknowledgeApi,
  shareFetchApi,
} from "@stratalog/kafka-protocol";
import { type KafkaCall, kafkaHandler, type KafkaHandler } from "../handler.ts";
import { failedAnswer, type PartitionOutcomes } from "./share-answer.ts";
import { leaderFailure, type ErrorFields } from "./share-errors.ts";
import { CLOSE, countRequest, OPEN, ShareSessions, wrongEpoch } from "./share-sessions.ts";
import { ShareWorker } from "./share-worker.ts";

const NO_SESSION: ErrorFields = {
  errorCode: KAFKA_ERRORS.SHARE_SESSION_NOT_FOUND,
  errorMessage: "this connection has no session of the member",
};

/**
 * Hand out and settle the records of share groups. Acknowledgements count without a session too: a
 * client that has lost its connection does not repeat them, and their records would run twice.
 */
export function shareRecordHandlers(): readonly KafkaHandler[] {
  const sessions = new ShareSessions();
  return [
    kafkaHandler(shareFetchApi, "takeJobs", async (request, call) => {
      try {
        return await fetch(request, sessions, call);
      } catch (error) {
        sessions.close(call.client);
        return failedAnswer(leaderFailure(error, call));
      }
    }),
    kafkaHandler(shareAcknowledgeApi, "settleJobs", async (request, call) => {
      try {
        return await acknowledge(request, sessions, call);
      } catch (error) {
        return failedAnswer(leaderFailure(error, call));
      }
    }),
  ];
}

async function fetch(
  request: RequestOf<typeof shareFetchApi>,
  sessions: ShareSessions,
  call: KafkaCall,
) {
  const { shareSessionEpoch: epoch } = request;
  const worker = new ShareWorker(request, call);
  const owner = { groupId: worker.groupId, worker: worker.worker };
  const session =
    epoch === OPEN ? sessions.open(call.client, owner) : sessions.find(call.client, owner);
  const epochError = epoch === OPEN ? undefined : session && countRequest(session, epoch);
  if (epochError !== undefined) return failedAnswer(epochError);
  session?.update(request);
  await worker.acknowledge(request.topics);
  if (epoch === CLOSE) {
    sessions.close(call.client);
    await worker.giveBack();
  } else if (session === undefined) {
    return failedAnswer(NO_SESSION);
  } else if (request.maxRecords > 0 && !request.isRenewAck && !call.isOverQuota) {
    await worker.take(session, request);
  }
  return worker.answer.response(fetchedToWire);
}

async function acknowledge(
  request: RequestOf<typeof shareAcknowledgeApi>,
  sessions: ShareSessions,
  call: KafkaCall,
) {
  const { shareSessionEpoch: epoch } = request;
  const worker = new ShareWorker(request, call);
  if (epoch === OPEN) return failedAnswer(wrongEpoch("only a fetch opens a session"));
  const session = sessions.find(call.client, worker);
  const epochError = session && countRequest(session, epoch);
  if (epochError !== undefined) return failedAnswer(epochError);
  await worker.acknowledge(request.topics);
  if (epoch === CLOSE) {
    sessions.close(call.client);
    await worker.giveBack();
  }
  return worker.answer.response(({ acknowledged }) => acknowledged);
}

function fetchedToWire({ fetched, acknowledged, jobs }: PartitionOutcomes) {
  // Clients walk through ranges and records side by side, and take an offset that they have passed
  // for a gap.
  const ranges = jobs?.jobs.toSorted((a, b) => a.offset - b.offset) ?? [];
  return {
    ...fetched,
    acknowledgeErrorCode: acknowledged.errorCode,
    acknowledgeErrorMessage: acknowledged.errorMessage,
    records: jobs?.batches ?? [],
    acquiredRecords: ranges.map(({ offset, count, attempt }) => ({
      firstOffset: offset,
      lastOffset: offset + count - 1,
      deliveryCount: attempt,
    })),
  };
}
