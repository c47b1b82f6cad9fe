import { CodedError } from "@stratalog/base";
import type { Connection } from "../ports/transport.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import type { LeaderQuery } from "./ask-leaders.ts";
import type { Cluster } from "./cluster.ts";

const LOOK_UP_PAUSE_MS = 500;

/** A request that a healthy leader may take long to answer. */
interface SlowRequest<Answer> {
  readonly leader: Connection;
  readonly partitions: readonly LeaderQuery[];
  readonly signal: AbortSignal | undefined;
  send(signal: AbortSignal): Promise<Answer>;
}

/**
 * Sends a request, and gives it up with NOT_LEADER once one of its partitions has another leader.
 * A timeout could not tell a slow leader from a frozen one.
 */
export async function whileLeading<Answer>(
  cluster: Cluster,
  request: SlowRequest<Answer>,
): Promise<Answer> {
  const { signal } = request;
  const ended = new AbortController();
  const forget = signal && onAbort(signal, () => ended.abort(signal.reason));
  if (signal?.aborted === true) ended.abort(signal.reason);
  try {
    const answer = request.send(ended.signal);
    // If the look-ups fail, the request still ends by its own timeout or signal.
    const replaced = awaitOtherLeader(cluster, request, ended.signal).then(
      (error) => Promise.reject(error),
      () => answer,
    );
    return await Promise.race([answer, replaced]);
  } finally {
    forget?.();
    ended.abort();
  }
}

async function awaitOtherLeader(
  cluster: Cluster,
  { leader, partitions }: SlowRequest<unknown>,
  signal: AbortSignal,
): Promise<CodedError> {
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  for (;;) {
    await cluster.scope.sleep(LOOK_UP_PAUSE_MS, signal);
    await cluster.refresh(topics, signal);
    for (const { topic, partition } of partitions) {
      const current = cluster.cache.leader(topic, partition);
      if (current === undefined || cluster.broker(current.brokerId) === leader) continue;
      const message = `${leader.address} did not answer, and no longer leads ${topic}/${partition}`;
      return new CodedError("NOT_LEADER", message).withOutcomeUnknown();
    }
  }
}
