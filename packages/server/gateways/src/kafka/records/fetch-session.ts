import { fetchApi, KAFKA_ERRORS, NO_UUID, type RequestOf } from "@stratalog/kafka-protocol";
import type { PollSession, Principal } from "@stratalog/services";
import { type KafkaCall, type KafkaClient, noteTopic } from "../handler.ts";
import { visibleTopicName } from "../visible-topic.ts";

type Request = RequestOf<typeof fetchApi>;

/** First version that names topics by their ids. */
export const TOPIC_IDS_SINCE = 13;
/** Largest int32. Session ids and epochs both wrap from here to 1. */
const SESSION_ID_MAX = 0x7fff_ffff;
/**
 * Most partitions in one session. A client with more gets no session, and names its partitions in
 * each request.
 */
const SESSION_PARTITIONS_MAX = 10_000;

/** What one fetch request needs: the partitions to poll, and which of them to answer. */
export interface FetchPlan {
  readonly poll: PollSession;
  /** 0: the client sends all partitions with each request. */
  readonly sessionId: number;
  readonly answer: "all" | "changed";
  /** Called when the request is answered. */
  readonly end: () => void;
}

interface Session {
  readonly id: number;
  /** The login whose rights `poll` checks. A client that renews its login needs a new session. */
  readonly principal: Principal;
  readonly usesTopicIds: boolean;
  readonly poll: PollSession;
  /** Listens for the end of the connection. */
  readonly onClosed: () => void;
  /** Epoch of the next request. */
  nextEpoch: number;
}

/**
 * The fetch sessions of a listener. A client sends its partitions once and afterwards only what has
 * changed. Each connection has at most one session, which ends with the connection, so abandoned
 * sessions cannot pile up.
 */
export class FetchSessions {
  readonly #byClient = new WeakMap<KafkaClient, Session>();
  #lastId = 0;

  /**
   * Begins a request. A `sessionEpoch` above 0 continues a session, 0 opens a new one, and -1
   * fetches without one. Returns an error code when the client must open a new session.
   */
  begin(request: Request, call: KafkaCall): FetchPlan | { readonly errorCode: number } {
    const { sessionId, sessionEpoch } = request;
    const { client, principal } = call;
    if (sessionEpoch > 0) return this.#continue(request, call);
    if (sessionId !== 0) this.#close(client, sessionId);
    const poll = call.services.fetch.openPollSession(principal);
    update(poll, request, call);
    // Clients take an empty first answer, which a user over its quota gets, to open no session.
    if (sessionEpoch < 0 || call.isOverQuota || poll.partitionCount > SESSION_PARTITIONS_MAX) {
      return { poll, sessionId: 0, answer: "all", end: () => poll.close() };
    }
    this.#close(client);
    const id = this.#nextId();
    const usesTopicIds = call.version >= TOPIC_IDS_SINCE;
    const onClosed = (): void => this.#close(client);
    this.#byClient.set(client, { id, principal, usesTopicIds, poll, onClosed, nextEpoch: 1 });
    client.closed.addEventListener("abort", onClosed);
    return { poll, sessionId: id, answer: "all", end: () => {} };
  }

  #continue(request: Request, call: KafkaCall): FetchPlan | { readonly errorCode: number } {
    const session = this.#byClient.get(call.client);
    if (session?.id !== request.sessionId || session.principal !== call.principal) {
      return { errorCode: KAFKA_ERRORS.FETCH_SESSION_ID_NOT_FOUND };
    }
    if (session.nextEpoch !== request.sessionEpoch) {
      return { errorCode: KAFKA_ERRORS.INVALID_FETCH_SESSION_EPOCH };
    }
    if (session.usesTopicIds !== call.version >= TOPIC_IDS_SINCE) {
      return { errorCode: KAFKA_ERRORS.FETCH_SESSION_TOPIC_ID_ERROR };
    }
    session.nextEpoch = session.nextEpoch === SESSION_ID_MAX ? 1 : session.nextEpoch + 1;
    update(session.poll, request, call);
    if (session.poll.partitionCount > SESSION_PARTITIONS_MAX) {
      this.#close(call.client);
      return { errorCode: KAFKA_ERRORS.FETCH_SESSION_ID_NOT_FOUND };
    }
    return { poll: session.poll, sessionId: session.id, answer: "changed", end: () => {} };
  }

  /** Closes the connection's session; with `id`, only if the session has that id. */
  #close(client: KafkaClient, id?: number): void {
    const session = this.#byClient.get(client);
    if (session === undefined || (id !== undefined && session.id !== id)) return;
    this.#byClient.delete(client);
    client.closed.removeEventListener("abort", session.onClosed);
    session.poll.close();
  }

  #nextId(): number {
    this.#lastId = this.#lastId === SESSION_ID_MAX ? 1 : this.#lastId + 1;
    return this.#lastId;
  }
}

/** Applies the partitions that a request adds, changes or forgets to the session. */
function update(poll: PollSession, request: Request, call: KafkaCall): void {
  for (const { topic, topicId, partitions } of request.forgottenTopicsData) {
    for (const partition of partitions) poll.remove({ ...nameOf(topic, topicId), partition });
  }
  for (const { topic, topicId, partitions } of request.topics) {
    const name = nameOf(topic, topicId);
    noteTopic(call, "fetch", visibleTopicName(topicId, call) ?? topic);
    for (const wanted of partitions) {
      const { partition, fetchOffset, partitionMaxBytes, currentLeaderEpoch } = wanted;
      poll.set({
        ...name,
        partition,
        offset: fetchOffset,
        maxBytes: partitionMaxBytes,
        ...(currentLeaderEpoch < 0 ? {} : { leaderEpoch: currentLeaderEpoch }),
      });
    }
  }
}

function nameOf(
  topic: string,
  topicId: string,
): { readonly topic: string; readonly topicId: string } {
  return { topic, topicId: topicId === NO_UUID ? "" : topicId };
}
