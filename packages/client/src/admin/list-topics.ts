import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { DeletedTopic, TopicSummary } from "./admin-types.ts";

const PAGE_SIZE = 1_000;
/** 100,000 topics, more than a cluster holds: a limit against a broker that never ends the list. */
const PAGES_MAX = 100;

/** The topics that the user may describe. */
export async function listTopics(
  cluster: Cluster,
  which: { readonly prefix?: string | undefined; readonly includeInternal?: boolean | undefined },
  signal: AbortSignal | undefined,
): Promise<readonly TopicSummary[]> {
  const topics: TopicSummary[] = [];
  let pageToken = "";
  for (let page = 0; page < PAGES_MAX; page++) {
    const request = { ...which, pageSize: PAGE_SIZE, pageToken };
    const call = { service: "AdminService", method: "listTopics", effect: "read" } as const;
    const response = await cluster.callAny({ ...call, request, signal });
    for (const { internal, ...topic } of response.topics) {
      topics.push({ ...topic, isInternal: internal });
    }
    pageToken = response.nextPageToken;
    if (pageToken === "") return topics;
  }
  throw new CodedError("INTERNAL", `the list of topics does not end after ${PAGES_MAX} pages`);
}

/** Lists the deleted topics that can be restored. */
export async function listDeletedTopics(
  cluster: Cluster,
  prefix: string | undefined,
  signal: AbortSignal | undefined,
): Promise<readonly DeletedTopic[]> {
  const topics: DeletedTopic[] = [];
  const call = { service: "AdminService", method: "listDeletedTopics", effect: "read" } as const;
  let pageToken = "";
  for (let page = 0; page < PAGES_MAX; page++) {
    const response = await cluster.callAny({ ...call, request: { prefix, pageToken }, signal });
    for (const { deletedAtMs, restorableUntilMs, sizeBytes, ...topic } of response.topics) {
      const [deletedAt, restorableUntil] = [new Date(deletedAtMs), new Date(restorableUntilMs)];
      topics.push({ ...topic, deletedAt, restorableUntil, sizeBytes });
    }
    pageToken = response.nextPageToken;
    if (pageToken === "") return topics;
  }
  throw new CodedError("INTERNAL", `the list of topics does not end after ${PAGES_MAX} pages`);
}
