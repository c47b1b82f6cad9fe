import { type BrokerId, shape, type Timers } from "@stratalog/base";
import type { StoredMetadata } from "@stratalog/controller";
import { type Calls, declareCall, jsonBody } from "@stratalog/raft-host";
import { waitForChange } from "@stratalog/services";

const WAIT_MS = 1_000;

/** Peer call that is answered when the broker has a revision of the access state on its disk. */
const ACCESS_STORED = declareCall({
  method: "access.stored",
  callers: "members",
  request: jsonBody(shape.object({ revision: shape.integer(0) })),
  answer: jsonBody(shape.object({})),
});

/** Resolves when each of the brokers has stored `revision`, has failed, or has taken too long. */
export async function spreadAccess(
  calls: Calls,
  brokers: readonly BrokerId[],
  revision: number,
): Promise<void> {
  await Promise.allSettled(
    brokers.map((broker) => ACCESS_STORED.ask(calls, broker, { revision }, { timeoutMs: WAIT_MS })),
  );
}

/** Answers the calls of {@link spreadAccess}. */
export function serveStoredAccess(calls: Calls, stored: StoredMetadata, timers: Timers): void {
  ACCESS_STORED.serve(calls, async ({ revision }) => {
    const hasArrived = (): boolean => stored.image.access.revision >= revision;
    if (await waitForChange(stored, hasArrived, { timers, timeoutMs: WAIT_MS }))
      await stored.flush();
    return {};
  });
}
