import { CodedError, decodeUtf8, SUBCODE } from "@stratalog/base";
import { parseListingCursor, type StreamEntity } from "@stratalog/protocol";
import { asBuffer } from "../runtime/as-buffer.ts";
import { awaitLeader, forgetLeader } from "../connection/ask-leaders.ts";
import type { Cluster } from "../connection/cluster.ts";
import { LEADER_BACKOFF } from "../connection/core/backoff.ts";
import { answerTimeoutMs, retryUntil } from "../connection/retry-until.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import * as kind from "../core/options/option-kind.ts";
import { publicResult } from "../core/public-result.ts";
import { streamKey } from "../fetch/read-key.ts";
import type { ListedEntity, ListOptions, ListResult } from "./list-types.ts";
import type { StreamDependencies } from "./stream-dependencies.ts";

const DEFAULT_ENTITIES = 1_000;
const REQUEST_ENTITIES_MAX = 10_000;
/** Requests to a leader that does not know the index, which the client has seen. */
const EARLY_ATTEMPTS_MAX = 10;

/** The rules of `list`. */
export const LIST_OPTIONS: OptionSetOf<ListOptions> = {
  owner: "list",
  code: "INVALID_REQUEST",
  rules: {
    prefix: { kind: kind.either(kind.aText, kind.objectWith("bytes")), restricts: true },
    max: { kind: kind.wholeNumberFrom(1) },
    from: { kind: kind.checkedLater("the next of an earlier page") },
    signal: { kind: kind.signal },
  },
};

/** Asks the leaders one after the other until the page is full, for about one request timeout. */
export async function listPage(
  { cluster, scope, topic }: Pick<StreamDependencies, "cluster" | "scope" | "topic">,
  { prefix = "", max = DEFAULT_ENTITIES, from, signal }: ListOptions,
): Promise<ListResult> {
  scope.check(signal);
  // A copy, because the requests are sent later.
  const request = { topic, prefix: Uint8Array.from(streamKey(prefix)) };
  const leftMs = cluster.timeLeft();
  const entities: ListedEntity[] = [];
  let next = from;
  do {
    const maxEntities = Math.min(max - entities.length, REQUEST_ENTITIES_MAX);
    const asking = askLeader(cluster, { ...request, maxEntities, cursor: next }, signal);
    const page = await scope.race(asking, signal);
    for (const entity of page.entities) entities.push(entityOf(entity));
    next = page.nextCursor === "" ? undefined : page.nextCursor;
  } while (next !== undefined && entities.length < max && leftMs() > 0);
  return publicResult({ entities, next });
}

async function askLeader(
  cluster: Cluster,
  request: { topic: string; prefix: Uint8Array; maxEntities: number; cursor: string | undefined },
  signal: AbortSignal | undefined,
) {
  const { topic, cursor } = request;
  const wanted = cursor === undefined ? 0 : parseListingCursor(cursor).partition;
  const limits = { backoff: LEADER_BACKOFF, leftMs: cluster.timeLeft(), signal };
  return await retryUntil(cluster, limits, async (attempt) => {
    if (attempt > 1) await cluster.refresh([topic], signal);
    const { leaders } = await cluster.topicWith(topic, { keyIndex: true }, signal);
    // The cursor of another topic may name any partition. Every broker can tell that it is foreign.
    const partition = wanted % leaders.length;
    const leader = await cluster.leader(topic, partition, limits);
    const totalMs = limits.leftMs();
    const call = { timeoutMs: answerTimeoutMs(attempt, totalMs), totalMs, signal };
    try {
      const listing = leader.call("StreamService", "list", request, call);
      return { ok: true, value: await awaitLeader(cluster, [{ topic, partition }], listing) };
    } catch (thrown) {
      cluster.scope.check(signal);
      const error = CodedError.from(thrown);
      const isEarly = error.details["subcode"] === SUBCODE.settingMissing;
      if (!error.retriable && !(isEarly && attempt < EARLY_ATTEMPTS_MAX)) throw error;
      forgetLeader(cluster, { topic, partition }, error);
      return { ok: false, error };
    }
  });
}

function entityOf({ key, revision, timestampMs }: StreamEntity): ListedEntity {
  const entity = { key: decodeUtf8(key), revision: BigInt(revision), timestamp: timestampMs };
  return Object.defineProperty(publicResult(entity), "keyBytes", {
    value: asBuffer(key),
  }) as ListedEntity;
}
