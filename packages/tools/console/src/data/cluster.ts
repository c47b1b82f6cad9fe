import { CodedError, present } from "@stratalog/base";
import type {
  DeletedTopic,
  DescribeBrokerResponse,
  DescribeClusterResponse,
  ScrubDescription,
  TopicDescription,
  TopicSummary,
} from "@stratalog/protocol";
import { isUserActive } from "../browser/attention.ts";
import { browserClock } from "../browser/browser-time.ts";
import { Observable } from "../browser/observable.ts";
import {
  type ClusterEvent,
  type ClusterOverview,
  clusterEvents,
  clusterOverview,
  recordRate,
} from "../core/cluster-overview.ts";
import { extendTrend, type Trend } from "../core/trend.ts";
import { answered, callApi } from "./api.ts";
import { may } from "./session.ts";

const EVENTS_MAX = 100;
/** A broker that takes longer counts as down. */
const TIMEOUT_MS = 2_000;
/** The longest wait for an election between two overviews. */
const CALM_WAIT_MS = 8_000;
/** Replicas catch up and brokers return for a while after an event, without an election. */
const AFTER_EVENT_MS = 15_000;

/** What changes slowly, and what every page may need. */
export interface BrokerRoster {
  readonly cluster: DescribeClusterResponse;
  /** The last answer of each broker. */
  readonly details: ReadonlyMap<number, DescribeBrokerResponse>;
}

export const roster = new Observable<BrokerRoster | undefined>(undefined);

export async function refreshRoster(): Promise<void> {
  const cluster = await callApi("describeCluster", {});
  const details = new Map(roster.value?.details);
  const asked = may("describeCluster") ? cluster.brokers : [];
  for (const each of await describeBrokers(asked, false)) details.set(each.brokerId, each);
  roster.set({ cluster, details });
}

type Brokers = readonly { readonly brokerId: number }[];

export function describeBrokers(
  brokers: Brokers,
  includeSettings: boolean,
): Promise<readonly DescribeBrokerResponse[]> {
  return answered(
    brokers.map(({ brokerId: broker }) =>
      callApi("describeBroker", { includeSettings }, { broker, timeoutMs: TIMEOUT_MS }),
    ),
  );
}

/** Leaves out the brokers that do not answer or refuse. */
export async function describeScrubs(ids: readonly number[]): Promise<readonly ScrubDescription[]> {
  const answers = await answered(
    ids.map((broker) => callApi("describeScrub", {}, { broker, timeoutMs: TIMEOUT_MS })),
  );
  return answers.flatMap(({ scrub }) => scrub ?? []);
}

/** Addresses for a client on the viewer's machine, which is outside of the brokers' network. */
export function clientAddresses({ cluster }: BrokerRoster): readonly string[] {
  return cluster.brokers.slice(0, 3).map((broker) => {
    const { host, port } = broker.listeners.find(({ name }) => name === "external") ?? broker;
    return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
  });
}

/** The cluster now, and what this tab has seen of it before. */
export interface ClusterWatch {
  readonly overview: ClusterOverview;
  readonly before: ClusterOverview;
  readonly rate: Trend;
  /** Why a broker that was reached has refused to report. */
  readonly refusal: string | undefined;
  /** Newest first. */
  readonly events: readonly ClusterEvent[];
}

/** Outlives the pages, so that a visit to another one does not erase the events. */
let watch: ClusterWatch | undefined;

export async function watchCluster(): Promise<ClusterWatch> {
  const { overview, refusal } = await loadOverview(watch?.overview.brokers ?? []);
  const { atMs, partitions } = overview;
  const before = watch?.overview ?? overview;
  const events = [...clusterEvents(before, overview).toReversed(), ...(watch?.events ?? [])];
  const rate =
    watch === undefined
      ? []
      : extendTrend(watch.rate, atMs, recordRate(before, [...partitions.values()], atMs));
  watch = { overview, refusal, before, rate, events: events.slice(0, EVENTS_MAX) };
  return watch;
}

/** From the last long poll. A broker answers the next one as soon as its own mark differs. */
let electionMark = 0;

/**
 * Delays the next overview, which costs every broker a report. It returns at once while the user is
 * active, and shortly after an event. Otherwise it waits for an election, for up to `CALM_WAIT_MS`.
 */
export async function untilOverviewDue(): Promise<void> {
  const sinceEventMs = browserClock.wallMs() - (watch?.events[0]?.atMs ?? 0);
  if (isUserActive() || sinceEventMs < AFTER_EVENT_MS) return;
  const waiting = callApi("describeCluster", { electionMark, maxWaitMs: CALM_WAIT_MS });
  // The next overview meets the same error, and reports it.
  const answer = await waiting.catch(() => undefined);
  electionMark = answer?.electionMark ?? 0;
}

/** One request, unless the metadata names a broker that is not `known`. */
async function loadOverview(known: Brokers): Promise<Pick<ClusterWatch, "overview" | "refusal">> {
  let refusal: string | undefined;
  const reportOf = (broker: number) =>
    callApi("describeReplication", {}, { broker, timeoutMs: TIMEOUT_MS }).catch(
      (error: unknown) => {
        const { retriable, message } = CodedError.from(error);
        if (!retriable) refusal = message;
        throw error;
      },
    );
  const reportsOf = (brokers: Brokers) =>
    answered(brokers.map(({ brokerId }) => reportOf(brokerId)));
  const [metadata, reports] = await Promise.all([
    callApi("getMetadata", { allTopics: true }),
    reportsOf(known),
  ]);
  const added = metadata.brokers.filter(
    (each) => !known.some((old) => old.brokerId === each.brokerId),
  );
  const all = [...reports, ...(await reportsOf(added))];
  return { overview: clusterOverview(metadata, all, browserClock.wallMs()), refusal };
}

export async function loadTopic(name: string): Promise<TopicDescription> {
  const { topic } = await callApi("describeTopic", { name });
  return present(topic ?? undefined, "an answer has the topic");
}

export async function listAllTopics(): Promise<readonly TopicSummary[]> {
  const topics: TopicSummary[] = [];
  let pageToken = "";
  do {
    const page = await callApi("listTopics", { pageToken });
    topics.push(...page.topics);
    pageToken = page.nextPageToken;
  } while (pageToken !== "");
  return topics;
}

export async function listAllDeletedTopics(): Promise<readonly DeletedTopic[]> {
  const topics: DeletedTopic[] = [];
  let pageToken = "";
  do {
    const page = await callApi("listDeletedTopics", { pageToken });
    topics.push(...page.topics);
    pageToken = page.nextPageToken;
  } while (pageToken !== "");
  return topics;
}
