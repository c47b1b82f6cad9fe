import { CodedError, type ErrorCode } from "@stratalog/base";
import type { GetMetadataResponse, ServiceName } from "@stratalog/protocol";
import { doubtAfter, doubtOf, mayBlameBroker } from "./core/address-order.ts";
import { LEADER_BACKOFF, RETRY_BACKOFF } from "./core/backoff.ts";
import { BASE_LEVEL_WAIT_MS, isBelowBaseLevel } from "./core/base-level.ts";
import { FirstContact } from "./core/first-contact.ts";
import { checkNotReplaced } from "./core/foreign-address.ts";
import { isAbortedWait, isOutOfTime } from "./core/hold-up.ts";
import { LookUpTimeout } from "./core/look-up-timeout.ts";
import { joinAddress, type KnownTopic, MetadataCache } from "./core/metadata-cache.ts";
import { meetsNeeds, type TopicNeeds, unmetNeed } from "./core/topic-needs.ts";
import {
  brokerWaitText,
  isUnreachable,
  refusalText,
  unreachableError,
} from "./core/unreachable-error.ts";
import type { ClientEnvironment } from "../ports/environment.ts";
import type { Connection, MethodResponse, UnaryName } from "../ports/transport.ts";
import type { AnyCall } from "./any-call.ts";
import { ClusterClock } from "./cluster-clock.ts";
import { MetadataRefresher } from "./metadata-refresher.ts";
import { type Outcome, retryUntil } from "./retry-until.ts";
import { type Candidate, type RouteChoice, Router } from "./router.ts";
import type { Scope } from "../runtime/scope.ts";
import { Telemetry } from "./telemetry.ts";
import { WaitLog } from "./wait-log.ts";

/** How a client connects to its brokers. */
export interface ClusterSettings {
  /** Addresses for the first contact, "host:port". */
  readonly brokers: readonly string[];
  readonly requestTimeoutMs: number;
  /** Whether the request timeout also applies before any broker was reached. Default false. */
  readonly waitsForCluster?: boolean;
  readonly clientId: string;
  readonly rack?: string | undefined;
  /** Default "auto". */
  readonly route?: RouteChoice | undefined;
}

/** A read that gets no answer within this time goes to another broker. */
const READ_TIMEOUT_MS = 2_000;
/** The read timeout doubles up to this limit, enough for a large answer over a slow line. */
const READ_TIMEOUT_MS_MAX = 8_000;
/** A call that waits for longer logs the reason. */
const WAIT_LOGGED_MS = 2_000;
/** How long the client waits for an unknown topic: brokers learn of a new one with a delay. */
export const UNKNOWN_TOPIC_MS = 5_000;

/** How often the client refreshes a topic before it reports what the topic lacks. */
const NEED_REFRESHES_MAX = 3;

/** Greatest age of a topic's metadata. */
const METADATA_AGE_MS = 60_000;

/** Codes that are marked retriable, but that `callAny` passes to its caller without a retry. */
const FINAL: readonly ErrorCode[] = ["UNKNOWN_TOPIC_OR_PARTITION"];

/** Finds a broker that answers. */
const HELLO = {
  service: "MetadataService",
  method: "getMetadata",
  request: {},
  effect: "read",
  isLookUp: true,
} as const;

/** One client's view of the cluster: connections, metadata, and calls that find their broker. */
export class Cluster {
  readonly cache = new MetadataCache();
  readonly telemetry = new Telemetry();
  readonly firstContact: FirstContact;
  readonly waits: WaitLog;
  readonly time: ClusterClock;
  /** Why no broker responded to the last call that tried them all, until one responds again. */
  outage: CodedError | undefined;
  readonly environment: ClientEnvironment;
  readonly options: ClusterSettings;
  readonly scope: Scope;
  readonly #router: Router;
  readonly #refresher: MetadataRefresher;
  readonly #lookUpTimeout = new LookUpTimeout();

  constructor(environment: ClientEnvironment, options: ClusterSettings, scope: Scope) {
    this.environment = environment;
    this.options = options;
    this.scope = scope;
    this.firstContact = new FirstContact(environment.clock, options.waitsForCluster === true);
    this.waits = new WaitLog(environment);
    this.time = new ClusterClock(this);
    this.#router = new Router(environment, {
      brokers: options.brokers,
      route: options.route ?? "auto",
      scope,
      requestTimeoutMs: options.requestTimeoutMs,
      cache: this.cache,
      refreshBrokers: () => this.refreshBrokers(),
    });
    this.#refresher = new MetadataRefresher({
      scope,
      clock: environment.clock,
      fetch: (topics, isAwaited) => this.#fetchMetadata(topics, isAwaited),
    });
  }

  /** The connection to a broker; undefined while its address is unknown. */
  broker(brokerId: number): Connection | undefined {
    const address = this.cache.address(brokerId);
    return address === undefined ? undefined : this.#router.broker(brokerId, address);
  }

  /** The connection to a broker at the address from an answer, or at its known address. */
  brokerAt(brokerId: number, host: string, port: number): Connection {
    const given = host === "" || port === 0 ? undefined : joinAddress(host, port);
    const address = given ?? this.cache.address(brokerId);
    if (address !== undefined) return this.#router.broker(brokerId, address);
    throw new CodedError("BROKER_NOT_AVAILABLE", `the address of broker ${brokerId} is not known`);
  }

  /**
   * Moves a broker that did not answer to the end of the list of brokers to try. Pass `reason` when
   * work is blocked on this broker: the client then logs the wait, until `trust` is called.
   */
  suspect(brokerId: number, reason?: CodedError | "silence"): void {
    const address = this.cache.address(brokerId);
    if (address === undefined) return;
    if (reason !== undefined) {
      const way = this.#router.describe(brokerId, address);
      this.waits.note(`broker ${brokerId}`, brokerWaitText(brokerId, way, reason));
    }
    this.#router.suspect(brokerId, address);
  }

  /** Notes a failed attempt, after which the client may look its broker up again. */
  noteSetback(error: CodedError): void {
    if (mayBlameBroker(error)) this.#router.noteSetback();
  }

  /** Whether a broker was last reached through an entry. */
  usesEntry(brokerId: number): boolean {
    return this.#router.usesEntry(brokerId);
  }

  /** Stops logging the wait for a suspected broker, because it has answered. */
  trust(brokerId: number): void {
    this.waits.end(`broker ${brokerId}`);
  }

  /** Rejects with BROKER_NOT_AVAILABLE when no broker has answered since the client was made. */
  async contact(signal?: AbortSignal): Promise<void> {
    if (this.firstContact.wasReached) return;
    try {
      await this.refresh([], signal);
    } catch (error) {
      // A broker that answers with an error, for example that it is not ready, counts as reached.
      if (!this.firstContact.wasReached) throw error;
    }
  }

  /**
   * Refreshes the metadata of topics; calls within a short time share one request. Retries and
   * warnings continue until `signal` aborts, so pass that of the caller who needs the answer.
   */
  refresh(topics: readonly string[], signal?: AbortSignal): Promise<void> {
    return this.scope.race(this.#refresher.refresh(topics, signal ?? this.scope.signal), signal);
  }

  /** Refreshes the list of brokers, without retries or warnings. Skipped before first contact. */
  async refreshBrokers(): Promise<void> {
    if (!this.firstContact.wasReached) return;
    const { clock } = this.environment;
    const limits = { attempt: 1, deadlineMs: clock.monotonicMs() + READ_TIMEOUT_MS_MAX };
    const call = { ...HELLO, order: "rotate", attemptTimeoutMs: READ_TIMEOUT_MS } as const;
    const round = await this.#askRound(call, limits);
    if (round.ok) this.cache.apply(round.value, clock.monotonicMs());
  }

  /** Refreshes a topic whose metadata is old: it may have more partitions now. Nothing waits for it. */
  refreshIfOld(topic: KnownTopic, nowMs: number, ageMs = METADATA_AGE_MS): void {
    if (nowMs - topic.askedMs < ageMs) return;
    topic.askedMs = nowMs;
    this.#refresher.refresh([topic.name]).catch(() => {
      // The known metadata still works; the next refresh is due after the same time.
    });
  }

  /**
   * A topic's metadata, from the cache or a broker. Waits a few seconds for an unknown topic, then
   * rejects with UNKNOWN_TOPIC_OR_PARTITION.
   */
  async topic(name: string, signal?: AbortSignal): Promise<KnownTopic> {
    const known = this.cache.topic(name);
    if (known !== undefined && known.leaders.length > 0) return known;
    const waitMs = Math.min(UNKNOWN_TOPIC_MS, this.options.requestTimeoutMs);
    const leftMs = this.firstContact.timeLeft(waitMs);
    return await retryUntil(this, { backoff: RETRY_BACKOFF, leftMs, signal }, async () => {
      await this.refresh([name], signal);
      const value = this.cache.topic(name);
      if (value !== undefined && value.leaders.length > 0) return { ok: true, value };
      const failure = this.cache.topicError(name);
      if (failure !== undefined && !failure.retriable) throw failure;
      const error = new CodedError(
        "UNKNOWN_TOPIC_OR_PARTITION",
        `there is no topic ${name}: create it first, or check the name`,
        { details: { topic: name } },
      );
      return { ok: false, error: this.cache.deletion(name) ?? error };
    });
  }

  /**
   * A topic that has what a call needs. Refreshes the topic before it rejects, because a partition
   * or a setting may be new and brokers learn of it with a delay.
   */
  async topicWith(name: string, needs: TopicNeeds, signal?: AbortSignal): Promise<KnownTopic> {
    const { partition = 0 } = needs;
    for (let refresh = 1; ; refresh++) {
      const known = await this.topic(name, signal);
      if (meetsNeeds(known, needs)) return known;
      const mayCome = Number.isInteger(partition) && partition >= 0;
      if (!mayCome || refresh > NEED_REFRESHES_MAX) throw unmetNeed(known, needs);
      await this.refresh([name], signal);
    }
  }

  /** The connection to a partition's leader. Waits while the partition has none. */
  async leader(
    topic: string,
    partition: number,
    limits: { readonly leftMs: () => number; readonly signal: AbortSignal | undefined },
  ): Promise<Connection> {
    const { signal } = limits;
    return await retryUntil(this, { backoff: LEADER_BACKOFF, ...limits }, async (attempt) => {
      if (attempt > 1) await this.refresh([topic], signal);
      const known = await this.topicWith(topic, { partition }, signal);
      const leader = known.leaders[partition];
      const value = leader === undefined ? undefined : this.broker(leader.brokerId);
      if (value !== undefined) return { ok: true, value };
      const error = new CodedError(
        "LEADER_NOT_AVAILABLE",
        `partition ${partition} of ${topic} has no leader: are most of its brokers running?`,
        { details: { topic, partition } },
      );
      return { ok: false, error };
    });
  }

  /**
   * Calls any broker, beginning with the one that answered last. Retries while the cluster has no
   * controller or coordinator. Rejects with the brokers' error, or with BROKER_NOT_AVAILABLE and
   * the addresses that were tried.
   */
  async callAny<S extends ServiceName, M extends UnaryName<S>>(
    call: AnyCall<S, M>,
  ): Promise<MethodResponse<S, M>> {
    const { clock, timers } = this.environment;
    const startMs = clock.monotonicMs();
    const budgetMs = call.timeoutMs ?? this.options.requestTimeoutMs;
    let error: CodedError | undefined;
    const { isAwaited = () => true } = call;
    const noteWait = (): void => {
      if (!isAwaited()) return;
      // A client that does not wait fails soon, with an error that names the reason.
      if (!this.firstContact.isPatient(error) && error !== undefined) return;
      // Unreachable brokers are one cause, for all methods.
      const isOutage = error?.code === "BROKER_NOT_AVAILABLE";
      const what = error ? refusalText(error) : `no response to ${String(call.method)} yet`;
      this.waits.note(isOutage ? "brokers" : String(call.method), what, startMs);
    };
    const noteTimer = timers.after(WAIT_LOGGED_MS + (call.maxWaitMs ?? 0), noteWait);
    const deadlineMs = startMs + budgetMs;
    let levelDeadlineMs: number | undefined;
    const leftMs = (): number => {
      if (!isAwaited()) return 0;
      if (error !== undefined && isBelowBaseLevel(error)) {
        levelDeadlineMs ??= Math.min(deadlineMs, clock.monotonicMs() + BASE_LEVEL_WAIT_MS);
        return levelDeadlineMs - clock.monotonicMs();
      }
      const contactMs = this.firstContact.limitMs(budgetMs, error);
      return startMs + contactMs - clock.monotonicMs();
    };
    const limits = { backoff: RETRY_BACKOFF, leftMs, signal: call.signal };
    try {
      if (call.effect === "change" && !this.firstContact.wasReached) {
        // A change is sent only once, so the client first finds a broker that answers.
        const hello = { ...HELLO, signal: call.signal };
        await this.#askRound(hello, { attempt: 1, deadlineMs });
      }
      return await retryUntil(this, limits, async (attempt) => {
        const round = await this.#askRound(call, { attempt, deadlineMs });
        if (!round.ok) {
          error = round.error;
          call.onFailure?.(error);
          noteWait();
        }
        return round;
      });
    } finally {
      noteTimer.cancel();
    }
  }

  /** A function that returns the milliseconds left of a timeout that begins now. */
  timeLeft(timeoutMs = this.options.requestTimeoutMs): () => number {
    const { clock } = this.environment;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    return () => deadlineMs - clock.monotonicMs();
  }

  /** Closes every socket at once. */
  close(): void {
    this.#router.close();
  }

  /** A custom transport has no check of addresses, so this skips another cluster's response. */
  async #fetchMetadata(topics: readonly string[], isAwaited: () => boolean): Promise<void> {
    // One broker's metadata may be behind, so each request goes to the next broker.
    const call = { ...HELLO, request: { topics }, order: "rotate", isAwaited } as const;
    for (let others = this.cache.addresses().length - 1; ; others--) {
      const response = await this.callAny(call);
      this.#router.checkEntries(response);
      try {
        this.cache.apply(response, this.environment.clock.monotonicMs());
        if (isAwaited()) for (const name of topics) this.waits.noteTopic(name, this.cache);
        return;
      } catch (error) {
        if (others <= 0) throw error;
      }
    }
  }

  /**
   * One round: asks each broker until one succeeds or the time is up. Returns errors worth a retry,
   * throws others.
   */
  async #askRound<S extends ServiceName, M extends UnaryName<S>>(
    call: AnyCall<S, M>,
    { attempt, deadlineMs }: { readonly attempt: number; readonly deadlineMs: number },
  ): Promise<Outcome<MethodResponse<S, M>>> {
    const failures = new Map<string, CodedError>();
    const { clock } = this.environment;
    const adaptive = call.isLookUp === true ? this.#lookUpTimeout : undefined;
    const firstMs = call.attemptTimeoutMs ?? adaptive?.ms(clock.monotonicMs()) ?? READ_TIMEOUT_MS;
    const longestMs = READ_TIMEOUT_MS_MAX + (call.maxWaitMs ?? 0);
    const attemptMs = Math.min(longestMs, firstMs * 2 ** (attempt - 1));
    let refusal: CodedError | undefined;
    let slowest: { readonly candidate: Candidate; readonly waitedMs: number } | undefined;
    const preference = { brokerId: call.brokerId, rotates: call.order === "rotate" };
    for (const candidate of this.#router.candidates(preference)) {
      this.scope.check(call.signal);
      const askedMs = clock.monotonicMs();
      const remainingMs = Math.max(1, deadlineMs - askedMs);
      const timeoutMs = call.effect === "read" ? Math.min(remainingMs, attemptMs) : remainingMs;
      try {
        const { service, method, request, signal } = call;
        const connection = candidate.connection();
        const totalMs = call.effect === "read" ? remainingMs : undefined;
        const limits = { timeoutMs, totalMs, signal };
        const value = await connection.call(service, method, request, limits);
        adaptive?.noteAnswer(askedMs, clock.monotonicMs());
        if (method === "getMetadata") this.time.onMetadata(value as GetMetadataResponse, askedMs);
        if (call.isLookUp === true) this.#router.noteDoubt(candidate, doubtOf(method, value));
        this.#markGood(candidate);
        this.firstContact.noteUp();
        this.waits.end("brokers");
        this.waits.end(String(method));
        return { ok: true, value };
      } catch (thrown) {
        const isChange = call.effect === "change";
        if (this.scope.isClosed) {
          const closed = this.scope.closedError();
          throw isChange ? closed.withOutcomeUnknown() : closed;
        }
        const error = CodedError.from(thrown);
        if (error.code === "QUEUE_NOT_FOUND") this.firstContact.noteUp();
        const isEndedPoll = call.maxWaitMs !== undefined && error.code === "ABORTED";
        if (mayBlameBroker(error) && !isEndedPoll)
          this.#router.noteDoubt(candidate, doubtAfter(error, call.effect));
        const waitedMs = clock.monotonicMs() - askedMs;
        if (slowest === undefined || waitedMs > slowest.waitedMs) slowest = { candidate, waitedMs };
        const isTimeUp = isOutOfTime(error, remainingMs - waitedMs);
        if (isTimeUp || (isAbortedWait(error, slowest.waitedMs) && !isEndedPoll))
          this.#router.noteHoldUp(slowest.candidate);
        if (isChange && error.outcomeUnknown) throw error;
        if (isUnreachable(error)) {
          this.#router.noteFailure(candidate);
          failures.set(candidate.name, error);
          // The other brokers would get no time to answer, and then be blamed for that.
          if (isTimeUp) break;
        } else {
          const mayPass = error.retriable ? !FINAL.includes(error.code) : isBelowBaseLevel(error);
          if (!mayPass) throw error;
          this.#markGood(candidate);
          refusal ??= error;
        }
      }
    }
    if (refusal === undefined) checkNotReplaced([...failures.values()], attempt);
    return { ok: false, error: refusal ?? (this.outage = unreachableError(failures)) };
  }

  #markGood(candidate: Candidate): void {
    this.outage = undefined;
    this.#router.noteAnswer(candidate);
    this.firstContact.noteReached();
  }
}
