import { CodedError } from "@stratalog/base";
import type {
  InferInputs,
  InferNull,
  InferResultInput,
  InputOf,
  ResultInputOf,
} from "../core/serdes/serde-types.ts";
import type { Uninferred } from "../core/uninferred.ts";
import { brokerAddresses } from "../connection/core/broker-addresses.ts";
import { signalOptions } from "../core/options/call-options.ts";
import { wholeNumberFrom } from "../core/options/option-kind.ts";
import { takeOptions } from "../core/options/option-check.ts";
import type { ClientEnvironment } from "../ports/environment.ts";
import type { Connection } from "../ports/transport.ts";
import { AccessAdmin } from "../access/access-admin.ts";
import { Admin } from "./admin.ts";
import { awaitClose } from "../connection/await-close.ts";
import { Cluster } from "../connection/cluster.ts";
import { Consumer } from "./consumer.ts";
import { CONSUMER_OPTIONS, type ConsumerOptions } from "../groups/consumer-options.ts";
import {
  type LiveViewOptions,
  MATERIALIZE_OPTIONS,
  type MaterializeOptions,
} from "../views/materialize-options.ts";
import { MaterializedView } from "../views/materialized-view.ts";
import { Producer } from "./producer.ts";
import { PRODUCER_OPTIONS, type ProducerOptions } from "../produce/producer-options.ts";
import { PROJECT_OPTIONS, type ProjectOptions } from "../projections/project-options.ts";
import { type Projection, RunningProjection } from "../projections/projection.ts";
import { Queue } from "../queues/queue.ts";
import { QUEUE_OPTIONS, type QueueOptions } from "../queues/queue-options.ts";
import { Replay } from "../replay/replay.ts";
import { REPLAY_OPTIONS, type ReplayOptions } from "../replay/replay-options.ts";
import { Scope } from "../runtime/scope.ts";
import { type Closable, closeChecked, closeInOrder } from "../connection/shutdown.ts";
import { EventStream } from "../streams/event-stream.ts";
import { FOLDED_STREAM_OPTIONS, STREAM_OPTIONS } from "../streams/stream-options.ts";
import type {
  StreamTransaction,
  UpdateStreamsOptions,
  UpdateStreamsResult,
} from "../streams/stream-transaction-types.ts";
import { StreamTransactions } from "../streams/stream-transactions.ts";
import type {
  EventSerde,
  MetadataStateOptions,
  StateOptions,
  StreamOptions,
} from "../streams/stream-types.ts";
import type { ClientMetrics } from "../connection/telemetry.ts";
import { watchBrokers } from "../connection/watch-brokers.ts";
import { WeakMembers } from "../runtime/weak-members.ts";

/** The basic options of a client. */
export interface ClientOptions {
  /**
   * The "host:port" addresses of one or more brokers. The client discovers the other brokers
   * through them.
   */
  readonly brokers: readonly string[];
  /**
   * A name for this client, shown in broker logs and in descriptions of consumer groups. Default:
   * "stratalog-client".
   */
  readonly clientId?: string;
  /**
   * The rack or availability zone that this client runs in, as in the brokers' setting `rack`.
   * Consumers and replays then read from an in-sync replica in that rack, if there is one. Default:
   * they read from the leaders.
   */
  readonly rack?: string | undefined;
  /**
   * How long a request may take, including retries, in milliseconds. Set it to wait that long for a
   * cluster that is not up yet. Default: 30,000, but 5,000 until a broker has been reached.
   */
  readonly requestTimeoutMs?: number;
  /**
   * How the client reaches each broker: `"direct"` only at the address that the broker advertises,
   * and `"entry"` only through the addresses in `brokers`. Default: `"auto"`, which connects
   * directly where that works.
   */
  readonly route?: "auto" | "direct" | "entry" | undefined;
}

const REQUEST_TIMEOUT_MS = 30_000;
const WITH_SIGNAL = signalOptions("connection");
const CONNECTION_OPTIONS = {
  ...WITH_SIGNAL,
  rules: { ...WITH_SIGNAL.rules, brokerId: { kind: wholeNumberFrom(0) } },
};

/**
 * A client of one cluster, created by {@link connect}. It creates producers, consumers, queues,
 * event streams, replays and the admin API, which all share its connections.
 */
export class Stratalog implements AsyncDisposable {
  readonly #scope: Scope;
  readonly #cluster: Cluster;
  /** Weak, because a program may make a producer for each request and never close it. */
  readonly #closables = new WeakMembers<Closable>();
  /** Consumers and projections stay in memory until they are closed. */
  readonly #consumers = new Set<Closable>();
  #streamTransactions: StreamTransactions | undefined;
  #closing: Promise<void> | undefined;

  /** @internal Use {@link connect}. Simulations pass an environment of their own. */
  constructor(environment: ClientEnvironment, options: ClientOptions) {
    this.#scope = new Scope("client", environment.timers);
    this.#cluster = new Cluster(
      environment,
      {
        brokers: brokerAddresses(options.brokers),
        clientId: options.clientId ?? "stratalog-client",
        rack: options.rack === "" ? undefined : options.rack,
        route: options.route,
        requestTimeoutMs: options.requestTimeoutMs ?? REQUEST_TIMEOUT_MS,
        waitsForCluster: options.requestTimeoutMs !== undefined,
      },
      this.#scope,
    );
    const { backgroundTimers } = environment;
    if (backgroundTimers !== undefined) watchBrokers(new WeakRef(this.#cluster), backgroundTimers);
  }

  /**
   * Creates a producer. Close the producer or the client before your process exits, so that
   * buffered records are sent. A producer that you drop without closing is garbage-collected once
   * its records are stored.
   *
   * To type the values, pass a serde: `log.producer({ value: json<Order>() })`. The first type
   * argument is the key's, so `log.producer<Order>()` accepts any value.
   */
  producer<Key = unknown, Value = unknown, ValueIn = unknown, KeyIn = unknown>(
    options: ProducerOptions<Key, Value> & InferInputs<ValueIn, KeyIn> = {},
  ): Producer<InputOf<KeyIn, Key>, InputOf<ValueIn, Value>> {
    this.#scope.check();
    const taken = takeOptions(PRODUCER_OPTIONS, options);
    return this.#keep(new Producer(this.#cluster, taken as ProducerOptions));
  }

  /**
   * Creates a consumer. It connects and joins its group when you start to iterate over it or call
   * `run`.
   *
   * @example
   * ```ts
   * const consumer = log.consumer({ group: "billing", topics: ["orders"] });
   * for await (const record of consumer) {
   *   await bill(record.json<Order>()); // After a crash, a record can arrive again.
   * }
   * ```
   */
  consumer<Key = Uint8Array, Value = Uint8Array, Null extends null = null>(
    options: ConsumerOptions<Key, Value> & InferNull<Null>,
  ): Consumer<Key, Value, Null> {
    this.#scope.check();
    const taken = takeOptions(CONSUMER_OPTIONS, options);
    // Asking for `closed` here would shorten the consumer's wait for a last commit.
    const forget = (): void => void this.#consumers.delete(consumer);
    const consumer = new Consumer<Key, Value, Null>(this.#cluster, taken, forget);
    this.#consumers.add(consumer);
    return consumer;
  }

  /**
   * Returns an object for adding jobs to an existing queue and for processing them. To create the
   * queue itself, use `admin().createQueue`.
   *
   * To type the values, pass a serde: `log.queue({ name, value: json<Order>() })`. The first type
   * argument is the key's, so `log.queue<Order>({ name })` accepts any value.
   *
   * @example
   * ```ts
   * import { json, nonNull } from "@stratalog/client";
   *
   * const queue = log.queue({ name: "bills", value: nonNull(json<Order>()) });
   * ```
   */
  queue<
    Key = Uint8Array,
    Value = Uint8Array,
    Null extends null = null,
    ValueIn = unknown,
    KeyIn = unknown,
    Result = unknown,
    ResultIn = unknown,
  >(
    options: QueueOptions<Key, Value, Result> &
      InferNull<Null> &
      InferInputs<ValueIn, KeyIn> &
      InferResultInput<ResultIn>,
  ): Queue<
    Key,
    Value,
    Null,
    InputOf<ValueIn, Value>,
    InputOf<KeyIn, Key>,
    Result,
    ResultInputOf<ResultIn, Result>
  > {
    this.#scope.check();
    return this.#keep(new Queue(this.#cluster, takeOptions(QUEUE_OPTIONS, options)));
  }

  /** Returns an event store whose `fold` also gets the time and headers of each event. */
  stream<Event = unknown, State = unknown, EventIn = unknown>(
    options: StreamOptions<Event, EventSerde<Event>> &
      MetadataStateOptions<Event, State> &
      Pick<InferInputs<EventIn>, "value">,
  ): EventStream<Event, InputOf<EventIn, Event>, State>;
  /**
   * Returns an object that uses a topic as an event store, with one stream of events for each key.
   * With `initial` and `fold`, it computes the entities' states and caches them, so keep the
   * object.
   *
   * @example
   * ```ts
   * type AccountEvent = { type: "Deposited" | "Withdrawn"; cents: number };
   *
   * await log.admin().createTopic({
   *   name: "bank",
   *   partitions: 1,
   *   keyIndex: true,
   *   deduplication: true, // lets a command have an `id`
   *   ifNotExists: true,
   * });
   * const accounts = log.stream({
   *   topic: "bank",
   *   initial: () => ({ cents: 0 }),
   *   fold: (account, { type, cents }: AccountEvent) => ({
   *     cents: account.cents + (type === "Deposited" ? cents : -cents),
   *   }),
   * });
   * const { state } = await accounts.load("account-7");
   * ```
   */
  stream<Event = unknown, State = unknown, EventIn = unknown>(
    options: StreamOptions<Event, EventSerde<Event>> &
      StateOptions<Event, State> &
      Pick<InferInputs<EventIn>, "value">,
  ): EventStream<Event, InputOf<EventIn, Event>, State>;
  /** Returns an event store without a `fold`, which reads and appends events. */
  stream<Event = unknown, EventIn = unknown>(
    options: StreamOptions<Event, EventSerde<Event>> & Pick<InferInputs<EventIn>, "value">,
  ): EventStream<Event, InputOf<EventIn, Event>>;
  stream(
    options: StreamOptions<unknown, EventSerde<unknown>> & { readonly fold?: unknown },
  ): EventStream {
    this.#scope.check();
    const set = typeof options?.fold === "function" ? FOLDED_STREAM_OPTIONS : STREAM_OPTIONS;
    const taken: StreamOptions<unknown, EventSerde<unknown>> = takeOptions(set, options);
    return this.#keep(new EventStream(this.#cluster, taken));
  }

  /**
   * Changes several entities atomically. They must be in one topic that has a single partition.
   *
   * `work` only collects writes through `tx`, which are stored when it returns. It runs again after
   * a conflict, so it must not have side effects. If it throws, the call rejects and stores
   * nothing. If the topic knows the `id` of any write, the whole call is a duplicate.
   *
   * @example
   * ```ts
   * await log.updateStreams(async (tx) => {
   *   await tx.update(accounts, "account-7", {
   *     id: transferId, // On the first call, so that a repeat is known before it can throw.
   *     decide: (account) => {
   *       if (account.cents < 500) throw new Error("insufficient funds");
   *       return [{ type: "Withdrawn", cents: 500 }];
   *     },
   *   });
   *   tx.append(accounts, "account-8", [{ type: "Deposited", cents: 500 }]);
   * });
   * ```
   */
  updateStreams<Result>(
    work: (tx: StreamTransaction) => Result | PromiseLike<Result>,
    options?: UpdateStreamsOptions,
  ): Promise<UpdateStreamsResult<Result>> {
    this.#streamTransactions ??= this.#keep(new StreamTransactions(this.#cluster));
    return this.#streamTransactions.run(work, options);
  }

  /**
   * Creates a replay, which reads the existing records of a topic and then ends or, with `follow`,
   * waits for new ones. Reading starts when you iterate over it.
   *
   * @example
   * ```ts
   * const oneHourAgo = new Date(Date.now() - 3_600_000);
   * for await (const record of log.replay({ topic: "orders", from: { timestamp: oneHourAgo } })) {
   *   console.log(record.keyText(), record.json());
   * }
   * ```
   */
  replay<Key = Uint8Array, Value = Uint8Array, Null extends null = null>(
    options: ReplayOptions<Key, Value> & InferNull<Null>,
  ): Replay<Key, Value, Null> {
    this.#scope.check();
    const taken = takeOptions(REPLAY_OPTIONS, options);
    return new Replay(this.#cluster, taken);
  }

  /** Builds a live view, which keeps applying new records until you close it. */
  materialize<State, Key = Uint8Array, Value = Uint8Array, Null extends null = null>(
    options: LiveViewOptions<State, Key, Value, Uninferred<Null>> & InferNull<Null>,
  ): Promise<MaterializedView<State, Key, Value>>;
  /**
   * Builds an in-memory view with one state for each key of a topic, starting from a snapshot if
   * there is one. Resolves when the view includes every record that was acknowledged before the
   * call.
   *
   * @example
   * ```ts
   * const prices = await log.materialize<number>({
   *   topic: "prices",
   *   // A record without a value deletes its key.
   *   fold: (_price, record) => (record.value === null ? undefined : record.json<number>()),
   * });
   * console.log(prices.get("tea"));
   * ```
   */
  materialize<State, Key = Uint8Array, Value = Uint8Array, Null extends null = null>(
    options: MaterializeOptions<State, Key, Value, Uninferred<Null>> & InferNull<Null>,
  ): Promise<MaterializedView<State, Key, Value>>;
  async materialize<State, Key, Value>(
    options: MaterializeOptions<State, Key, Value> | LiveViewOptions<State, Key, Value>,
  ): Promise<MaterializedView<State, Key, Value>> {
    const taken = takeOptions(MATERIALIZE_OPTIONS, options);
    this.#scope.check(taken.signal);
    const view = new MaterializedView(
      this.#cluster,
      taken as MaterializeOptions<State, Key, Value>,
    );
    await view.load();
    return view;
  }

  /**
   * Starts a projection, which applies each record of its topics to a database exactly once.
   * Projections with the same `group` share the partitions, or in time order stand by for each other.
   *
   * Resolves when it has joined its group and read the stored positions, or has begun to wait for
   * its database. To wait until it has caught up, use `admin().waitForGroup`.
   *
   * @example
   * ```ts
   * import { postgresOffsets } from "@stratalog/client/postgres";
   *
   * const ADD = `INSERT INTO totals (customer, cents) VALUES ($1, $2)
   *   ON CONFLICT (customer) DO UPDATE SET cents = totals.cents + excluded.cents`;
   *
   * const projection = await log.project({
   *   group: "customer-totals",
   *   topics: ["payments"],
   *   store: postgresOffsets(pool),
   *   // Write only through `sql`, whose transaction also stores the position.
   *   apply: async (records, sql) => {
   *     for (const record of records) {
   *       const payment = record.json<{ customer: string; cents: number } | null>();
   *       if (payment !== null) await sql.query(ADD, [payment.customer, payment.cents]);
   *     }
   *   },
   * });
   * await projection.finished; // rejects if the projection fails
   * ```
   */
  async project<Tx, Key = Uint8Array, Value = Uint8Array, Null extends null = null>(
    options: ProjectOptions<Tx, Key, Value, Uninferred<Null>> & InferNull<Null>,
  ): Promise<Projection> {
    const taken = takeOptions(PROJECT_OPTIONS, options);
    this.#scope.check(taken.signal);
    const projection = new RunningProjection(
      this.#cluster,
      taken as ProjectOptions<unknown, Key, Value>,
    );
    this.#consumers.add(projection);
    void Promise.allSettled([projection.finished]).then(() => this.#consumers.delete(projection));
    await projection.started;
    return projection;
  }

  /** Returns this client's counters, counted since it was created. */
  metrics(): ClientMetrics {
    return this.#cluster.telemetry.metrics();
  }

  /** Returns the API for managing topics, consumer groups, queues and the cluster. */
  admin(): Admin {
    this.#scope.check();
    return new Admin(this.#cluster);
  }

  /** Returns the API for managing users, permissions, tokens and quotas. */
  access(): AccessAdmin {
    this.#scope.check();
    return new AccessAdmin(this.#cluster);
  }

  /**
   * Returns a low-level connection, for tools that make gRPC calls themselves. Without `brokerId`,
   * it connects to any broker that responds. The connection closes with the client.
   */
  async connection(
    options: {
      readonly brokerId?: number | undefined;
      readonly signal?: AbortSignal | undefined;
    } = {},
  ): Promise<Connection> {
    const { brokerId, signal } = takeOptions(CONNECTION_OPTIONS, options);
    const cluster = this.#cluster;
    this.#scope.check(signal);
    const known = brokerId === undefined ? undefined : cluster.broker(brokerId);
    if (known !== undefined) return known;
    const hello = { service: "MetadataService", method: "getMetadata", request: {} } as const;
    const answer = await cluster.callAny({ ...hello, effect: "read", signal });
    cluster.cache.apply(answer, cluster.environment.clock.monotonicMs());
    return cluster.brokerAt(brokerId ?? answer.brokerId, "", 0);
  }

  /** @internal The time from which `delayMs` counts, for a program that writes job headers itself. */
  async checkedClock(): Promise<() => number> {
    const { time } = this.#cluster;
    await time.check();
    return () => time.nowMs();
  }

  /**
   * Shuts down gracefully. Workers and consumers stop taking new work. Running handlers and
   * transactions may finish, and can still send records. Then producers flush, and all connections
   * close.
   *
   * Handlers and loop bodies get 25 seconds, or their `drainTimeoutMs`. Transactions and unsent
   * records then get 10 more. With `timeoutMs`, the whole shutdown takes at most about that long,
   * even if the brokers are down, and handlers may use all but its last second.
   *
   * A handler or loop that awaits this call does not wait for itself. The client then closes when
   * that record or job is finished.
   *
   * Rejects with the first failure of a producer or consumer.
   *
   * @example
   * ```ts
   * for (const signal of ["SIGINT", "SIGTERM"]) {
   *   process.once(signal, () => void log.close());
   * }
   * ```
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return closeChecked(options, (timeoutMs) => {
      // A further call can shorten the wait for handlers.
      if (this.#closing !== undefined && timeoutMs !== undefined) {
        void Promise.allSettled(this.#open().map(async (each) => await each.drain?.(timeoutMs)));
      }
      const running = () => this.#open().flatMap((each) => each.running?.() ?? []);
      const storeDone = async (): Promise<void> => {
        await Promise.all(this.#open().map(async (each) => await each.storeDone?.()));
      };
      this.#closing ??= this.#close(timeoutMs);
      return awaitClose(
        this.#cluster,
        { running, storeDone },
        { closed: this.#closing, timeoutMs },
      );
    });
  }

  /** Calls `close` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(timeoutMs: number | undefined): Promise<void> {
    const outcomes = await closeInOrder(this.#cluster, () => this.#open(), timeoutMs);
    this.#consumers.clear();
    this.#scope.close();
    this.#cluster.close();
    const failure = outcomes.find((outcome) => outcome.status === "rejected");
    if (failure !== undefined) throw CodedError.from(failure.reason);
  }

  #open(): Closable[] {
    return [...this.#consumers, ...this.#closables].filter(({ isClosed }) => isClosed !== true);
  }

  #keep<T extends Closable>(closable: T): T {
    this.#closables.add(closable);
    return closable;
  }
}
