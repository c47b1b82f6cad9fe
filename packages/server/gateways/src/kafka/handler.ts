import type { Operation } from "@stratalog/access";
import type { Clock, Logger, Timers } from "@stratalog/base";
import type {
  Api,
  MessageReader,
  MessageWriter,
  RequestOf,
  ResponseTo,
} from "@stratalog/kafka-protocol";
import type { Call, ConnectedClient, BackpressurePause, Services } from "@stratalog/services";
import type { ConnectionLogIn } from "./sasl/connection-log-in.ts";

/** One connection of a client, the same object for all of its requests. */
export interface KafkaClient extends ConnectedClient {
  clientId: string;
  software: ConnectedClient["software"];
  /** Whether it has sent ApiVersions on this connection. */
  hasAskedVersions: boolean;
  readonly topics: Set<string>;
  /** By the monotonic clock of the broker's state. */
  readonly openedAtMs: number;
  /** Aborts when the connection has closed. */
  readonly closed: AbortSignal;
}

/** Most topics that are remembered for one connection. */
const TOPICS_MAX = 1_000;

/** Notes that a client reads or writes a topic, so that operators can list the topic's clients. */
export function noteTopic(
  { client: { topics }, services, principal }: KafkaCall,
  operation: "produce" | "fetch",
  name: string,
): void {
  if (topics.has(name) || topics.size >= TOPICS_MAX) return;
  if (services.access.allows(principal, operation, name)) topics.add(name);
}

/**
 * What a handler gets besides its request. `signal` aborts when the connection has closed or the
 * listener stops: a handler that is waiting must then answer at once, or throw.
 */
export interface KafkaCall extends Call {
  readonly version: number;
  /** The client's configured `client.id`; may be empty. */
  readonly clientId: string;
  readonly client: KafkaClient;
  /** Name of the listener; answers contain the brokers' addresses on the listener of this name. */
  readonly listener: string;
  readonly services: Services;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly logIn: ConnectionLogIn;
  /** Whether the request has waited as long as it may, and its user is still over a quota. */
  readonly isOverQuota: boolean;
  /** Stops the reading of the connection while there is no room for its batches. */
  readonly backpressurePause: BackpressurePause;
  /** How long the client should wait before its next request. */
  throttleMs(): number;
  /** Logs that the request, or a part of it, is refused: many tools swallow the error. */
  logRefusal(reason: string): void;
  /** Makes this request the connection's last, and logs why. Its answer is still sent. */
  closeAfterAnswer(reason: string): void;
  /** Closes the connection: the only way to report an error to a client that expects no answer. */
  disconnect(): void;
  /** Calls back once the answer is sent or dropped, so that its memory can be used again. */
  onSent(callback: () => void): void;
}

/** Handles the requests of one API. */
export interface KafkaHandler {
  readonly api: Api;
  /** Decides whether a request needs a login, and which quotas slow it. */
  readonly operation: Operation;
  /** First version that ApiVersions names. Default: the first that is served. */
  readonly listedSince?: number;
  /**
   * Whether several requests of one connection may be handled at a time. Their answers keep the
   * order of the requests.
   */
  readonly isPipelined?: boolean;
  /** Whether requests in versions that are not served are handled too. */
  readonly answersAnyVersion?: boolean;
  /** Resolves with the function that writes the response; undefined: the client expects none. */
  handle(reader: MessageReader, call: KafkaCall): Promise<ResponseWriter | undefined>;
}

/** Writes the body of a response. */
export type ResponseWriter = (writer: MessageWriter) => void;

/**
 * Creates a handler that decodes the request, calls `answer` and encodes its response. `answer`
 * reports expected failures in the response; an exception closes the connection.
 */
export function kafkaHandler<A extends Api>(
  api: A,
  operation: Operation,
  answer: (
    request: RequestOf<A>,
    call: KafkaCall,
  ) => ResponseTo<A> | undefined | Promise<ResponseTo<A> | undefined>,
  options: Pick<KafkaHandler, "listedSince" | "isPipelined"> = {},
): KafkaHandler {
  return {
    ...options,
    api,
    operation,
    handle: async (reader, call) => {
      const { version } = call;
      const response = await answer(api.readRequest(reader, version) as RequestOf<A>, call);
      if (response === undefined) return undefined;
      const throttleTimeMs = call.throttleMs();
      const sent = throttleTimeMs === 0 ? response : { ...response, throttleTimeMs };
      return (writer) => api.writeResponse(writer, version, sent);
    },
  };
}
