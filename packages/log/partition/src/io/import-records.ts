import { CodedError } from "@stratalog/base";
import { patchLeaderEpoch } from "@stratalog/record-batch";
import { planImport } from "../core/import-plan.ts";
import type { RecordImport } from "../ports/partition-service.ts";
import { confirmLeader } from "./confirm-leader.ts";
import type { StoragePressure } from "./overload-errors.ts";
import { checkReadyLeader, deposedDuring } from "./partition-errors.ts";
import type { PartContext } from "./parts/part.ts";

/** This partition gets no event when the disk or other partitions catch up. */
const POLL_MS = 10;
/** An import waits while more than this of its log waits for compression. */
const COMPRESSION_BACKLOG_BYTES_MAX = 64 * 1024 * 1024;

export interface ImportContext extends Pick<PartContext, "state" | "clock" | "deadlines"> {
  readonly pressure: (() => StoragePressure) | undefined;
  readonly onAvailable: (callback: () => void) => () => void;
}

/**
 * Appends batches at their own offsets, and resolves once all is committed. Each entry is proposed
 * on condition of the log's end, so a failed call leaves a prefix, and two calls cannot mix.
 */
export async function importRecords(context: ImportContext, request: RecordImport): Promise<void> {
  const { state, clock, pressure = () => "none" } = context;
  checkReadyLeader(state, undefined);
  const { name, replication } = state;
  const { term } = replication;
  const entries = planImport(name, request);
  const dueMs = clock.monotonicMs() + request.timeoutMs;
  const wait = async (): Promise<void> => {
    if (clock.monotonicMs() >= dueMs) {
      const message = `${name} did not store the import within ${request.timeoutMs} ms`;
      throw new CodedError("REQUEST_TIMED_OUT", `${message}; it may still store a part of it`);
    }
    await nextChange(context);
    if (!state.isLeader || replication.term !== term) throw deposedDuring(state, "the import");
  };
  // Without this pause, a fast import would need room for its whole log in plain form. One large
  // segment can take longer than a call may, so the call goes on after half of its time.
  const patienceEndMs = dueMs - request.timeoutMs / 2;
  while (isCompressionBehind(context) && clock.monotonicMs() < patienceEndMs) await wait();
  let expectedOffset = request.expectedOffset;
  const checkEnd = (): void => {
    const actualOffset = replication.nextOffset;
    if (actualOffset === expectedOffset) return;
    const message = `${name} ends at ${actualOffset}, not at ${expectedOffset}`;
    const details = { expectedOffset, actualOffset };
    throw new CodedError("WRONG_EXPECTED_OFFSET", message, { details });
  };
  // An answer that stores nothing is about the end of the log, which a successor may have moved.
  if (entries.length === 0 || replication.nextOffset !== expectedOffset) {
    await confirmLeader(state, context.deadlines, request.timeoutMs);
  }
  checkEnd();
  for (const entry of entries) {
    if (entry.kind === "data") patchLeaderEpoch(entry.payload, 0, term);
    while (pressure() !== "none" || !replication.propose(entry).ok) {
      if (pressure() === "full") {
        throw new CodedError(
          "STORAGE_FULL",
          "the broker's disk is full: it accepts no more records",
        );
      }
      await wait();
      checkEnd();
    }
    expectedOffset += entry.span;
  }
  while (state.highWatermark < expectedOffset) await wait();
}

function isCompressionBehind({ state: { log }, pressure }: ImportContext): boolean {
  if (log.compressionPause !== undefined || pressure?.() === "full") return false;
  return (log.compressionBacklogBytes ?? 0) > COMPRESSION_BACKLOG_BYTES_MAX;
}

function nextChange({ deadlines, onAvailable }: ImportContext): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      stopListening();
      deadlines.remove(deadline);
      resolve();
    };
    const stopListening = onAvailable(end);
    const deadline = deadlines.add(POLL_MS, end);
  });
}
