import { Permissions } from "@stratalog/access/permissions";
import { type Clock, type CodedError, SUBCODE } from "@stratalog/base";
import {
  type AccessDescription,
  bytes,
  type EventStream,
  type Producer,
  type Queue,
  type Stratalog,
  type UserDescription,
} from "@stratalog/client";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { blamedOn, unavailable } from "../core/problem.ts";
import type { KeptReplays } from "./kept-replays.ts";
import { withinTime } from "./within-time.ts";

/** A write fails before its caller gives up, and a full buffer is a quick refusal. */
const SENDING = { deliveryTimeoutMs: GATEWAY_LIMITS.waitMs, maxBlockMs: 1_000 };
/** Callers choose the names. The SDK lets go of a stream or a queue that is dropped. */
const NAMES_MAX = 256;
/** How long the cluster's access mode counts as known. */
const MODE_MS = 5_000;

/** A queue whose keys, values and results are bytes. */
export type ByteQueue = Queue<Uint8Array, Uint8Array, null, Uint8Array, Uint8Array, Uint8Array>;

/** The client of the cluster that all requests with one token share, and so share its batches. */
export class TokenClient {
  readonly log: Stratalog;
  readonly producer: Producer;
  readonly keptReplays: KeptReplays;
  /** The requests that use it now. */
  useCount = 0;
  /** When the last of them ended. */
  usedMs: number;
  readonly #clock: Clock;
  readonly #streams = new Map<string, EventStream<Uint8Array>>();
  readonly #queues = new Map<string, ByteQueue>();
  #access: { readonly askedMs: number; readonly answer: Promise<AccessDescription> } | undefined;
  #failure: CodedError | undefined;

  constructor(log: Stratalog, clock: Clock, keptReplays: KeptReplays) {
    this.log = log;
    this.producer = log.producer(SENDING);
    this.keptReplays = keptReplays;
    this.#clock = clock;
    this.usedMs = clock.monotonicMs();
  }

  stream(topic: string): EventStream<Uint8Array> {
    return cached(this.#streams, topic, () =>
      this.log.stream({ topic, value: bytes, readBack: false, producer: SENDING }),
    );
  }

  queue(name: string, topic: string | undefined): ByteQueue {
    return cached(this.#queues, `${name}/${topic ?? ""}`, () =>
      this.log.queue({ name, topic, result: bytes, producer: SENDING }),
    );
  }

  /** The access mode, and who the client is. The first call has the brokers check the token. */
  access(): Promise<AccessDescription> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#access === undefined || nowMs - this.#access.askedMs > MODE_MS) {
      const answer = withinTime((limit) => this.log.access().describe(limit));
      this.#access = { askedMs: nowMs, answer };
    }
    return this.#access.answer;
  }

  /** Whether the client may write to any topic. Rejects if it may do nothing at all. */
  mayWrite(): Promise<boolean> {
    return withinTime(async (limit) => {
      const user = await this.#enforcedUser(limit);
      return (
        user === undefined ||
        user.grants.some(
          ({ right, resource }) =>
            (right === "write" && resource === "topic") ||
            (right === "manage" && resource === "cluster"),
        )
      );
    });
  }

  /** Whether the client may read a topic now. */
  async mayRead(topic: string, signal: AbortSignal): Promise<boolean> {
    const user = await this.#enforcedUser({ signal });
    return user === undefined || new Permissions(user.name, user.grants).allows("fetch", topic);
  }

  /** What to tell a caller whose call has failed, perhaps only because the client was closed. */
  explain(error: CodedError): CodedError {
    if (error.code !== "CLOSED" && !isOtherCluster(error)) return error;
    const failure = this.#failure ?? unavailable("the gateway has lost its cluster: try again");
    return blamedOn(failure, error);
  }

  /** Ends all calls. Those that are running fail with `failure`. */
  async close(failure?: CodedError): Promise<void> {
    this.#failure ??= failure;
    // Each failed write is reported to its own caller.
    await this.log.close({ timeoutMs: 1_000 }).catch(() => {});
  }

  /** The client's user, unless the cluster allows everything. */
  async #enforcedUser(limit: {
    readonly signal: AbortSignal;
  }): Promise<UserDescription | undefined> {
    const access = this.log.access();
    const { mode } = await access.describe(limit);
    return mode === "enforce" ? await access.describeUser(undefined, limit) : undefined;
  }
}

/** A client stays with the cluster that it first reached, so a restored one needs a new client. */
export function isOtherCluster({ code, details }: CodedError): boolean {
  return code === "CLUSTER_ID_MISMATCH" || details["subcode"] === SUBCODE.otherCluster;
}

function cached<T>(map: Map<string, T>, name: string, make: () => T): T {
  const known = map.get(name);
  if (known !== undefined) return known;
  if (map.size >= NAMES_MAX) map.clear();
  const made = make();
  map.set(name, made);
  return made;
}
