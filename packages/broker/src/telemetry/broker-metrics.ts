import type { ErrorCode } from "@stratalog/base";
import { Counter, Gauge, Histogram, Registry } from "@prometheus-io/client";
import type { CallMetrics, KafkaPortMetrics, PageReader } from "@stratalog/gateways";
import type { ConnectedClient, ServiceMetrics } from "@stratalog/services";

/** Seconds, from a round trip within a rack to a stalled disk. */
const LATENCY_BUCKETS = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5,
];

/** A number that is read at each scrape. */
export interface GaugeSource {
  /** Prometheus name without the prefix "stratalog_", ending in the unit. */
  readonly name: string;
  readonly help: string;
  readonly read: () => number;
}

/** Numbers by label, read at each scrape. `read` must limit how many it returns. */
export interface LabelledSource<Label extends string> extends Omit<GaugeSource, "read"> {
  readonly labels: readonly Label[];
  readonly read: () => Iterable<Series<Label>> | Promise<Iterable<Series<Label>>>;
}

export interface Series<Label extends string> {
  readonly labels: Readonly<Record<Label, string>>;
  readonly value: number;
}

/**
 * Lets several metrics share one costly reading. The registry starts to read all metrics of a
 * scrape synchronously, so the result is kept only until the next microtask.
 */
export function oncePerScrape<T>(read: () => T): () => T {
  let kept: { readonly value: T } | undefined;
  return () => {
    if (kept === undefined) {
      kept = { value: read() };
      void Promise.resolve().then(() => (kept = undefined));
    }
    return kept.value;
  };
}

/**
 * The broker's metrics, in their own registry. Each has a bounded number of series. No histogram is
 * per partition or topic: a thousand of them would block the event loop at every scrape.
 */
export class BrokerMetrics implements CallMetrics, KafkaPortMetrics, ServiceMetrics {
  readonly registry = new Registry();
  readonly #listeners: { readonly open: () => number; readonly refused: () => number }[] = [];
  readonly #gaugesByReader: ((reader: PageReader) => LabelledSource<string>)[] = [];
  readonly #calls: Counter<"method" | "code">;
  readonly #callSeconds: Histogram<"method">;
  readonly #streamsOpen: Gauge<"method">;
  readonly #streamsEnded: Counter<"method" | "code">;
  readonly #kafkaSeconds: Histogram<"api">;
  readonly #batchesIn: Counter;
  readonly #bytesIn: Counter;
  readonly #produceSeconds: Histogram;
  readonly #produceErrors: Counter<"code">;
  readonly #batchesOut: Counter;
  readonly #bytesOut: Counter;
  readonly #followerBytesOut: Counter;
  readonly #recodedOut: Counter;
  readonly #relayedBytes: Counter;
  readonly #fetchErrors: Counter<"code">;

  constructor() {
    const registers = [this.registry];
    const counter = <Label extends string>(
      name: string,
      help: string,
      labelNames: Label[] = [],
    ): Counter<Label> =>
      new Counter({ name: `stratalog_${name}_total`, help, labelNames, registers });
    const seconds = <Label extends string>(
      name: string,
      help: string,
      labelNames: Label[] = [],
    ): Histogram<Label> =>
      new Histogram({
        name: `stratalog_${name}_seconds`,
        help,
        labelNames,
        buckets: LATENCY_BUCKETS,
        registers,
      });
    this.#calls = counter("grpc_calls", "Unary calls that were answered.", ["method", "code"]);
    this.#callSeconds = seconds("grpc_call", "Time to answer a unary call.", ["method"]);
    this.#streamsOpen = new Gauge({
      name: "stratalog_grpc_streams_open",
      help: "Open streams.",
      labelNames: ["method"],
      registers,
    });
    this.#streamsEnded = counter("grpc_streams_ended", "Streams that ended.", ["method", "code"]);
    this.#kafkaSeconds = seconds(
      "kafka_request",
      "Time to answer a request in Kafka's protocol, waiting included.",
      ["api"],
    );
    this.#batchesIn = counter("produce_batches", "Record batches appended and answered.");
    this.#bytesIn = counter("produce_bytes", "Bytes of record batches appended and answered.");
    this.#produceSeconds = seconds("produce", "Time from a batch's arrival to its response.");
    this.#produceErrors = counter("produce_errors", "Record batches that failed.", ["code"]);
    this.#batchesOut = counter("fetch_batches", "Record batches sent to consumers.");
    this.#bytesOut = counter("fetch_bytes", "Bytes of record batches sent to consumers.");
    this.#relayedBytes = counter(
      "relayed_bytes",
      "Bytes of requests and responses that this broker passed between clients and other brokers.",
    );
    this.#followerBytesOut = counter(
      "fetch_follower_bytes",
      "Bytes of record batches that this broker sent as a follower to consumers in its rack.",
    );
    this.#recodedOut = counter(
      "fetch_recoded_batches",
      "Record batches decompressed for clients that do not know their codec.",
    );
    this.#fetchErrors = counter("fetch_errors", "Reads of a partition that failed.", ["code"]);
  }

  /** Adds a gauge whose value is read from another component at each scrape. */
  addGauge({ name, help, read }: GaugeSource): void {
    const registers = [this.registry];
    // The library sets `this` to the gauge when it collects.
    new Gauge({
      name: `stratalog_${name}`,
      help,
      registers,
      collect() {
        this.set(read());
      },
    });
  }

  /** Like `addGauge`, with one value for each combination of labels. */
  addLabelledGauge<Label extends string>(source: LabelledSource<Label>): void {
    registerGauge(this.registry, source);
  }

  /** Adds a gauge whose series depend on the permissions of the user who scrapes it. */
  addGaugeByReader(sourceFor: (reader: PageReader) => LabelledSource<string>): void {
    this.#gaugesByReader.push(sourceFor);
  }

  /** All metrics in Prometheus's format, as one reader may see them. */
  textFor(reader: PageReader): Promise<string> {
    // Each scrape has its own gauges, or scrapes that overlap could see each other's series.
    const registry = Registry.merge([this.registry]);
    for (const sourceFor of this.#gaugesByReader) registerGauge(registry, sourceFor(reader));
    return registry.metrics();
  }

  /** Like `addGauge`, for a value that never decreases. Its name gets the suffix "_total". */
  addCounter({ name, help, read }: GaugeSource): void {
    const registers = [this.registry];
    new Counter({
      name: `stratalog_${name}_total`,
      help,
      registers,
      collect() {
        this.reset();
        this.inc(read());
      },
    });
  }

  /** Adds counts by label, like `addCounter`. */
  addLabelledCounter<Label extends string>(source: LabelledSource<Label>): void {
    const { name, help, labels, read } = source;
    new Counter<string>({
      name: `stratalog_${name}_total`,
      help,
      labelNames: [...labels],
      registers: [this.registry],
      async collect() {
        const series = await read();
        this.reset();
        for (const { labels: values, value } of series) this.inc(values, value);
      },
    });
  }

  answered(method: string, code: ErrorCode | "OK", durationMs: number): void {
    this.#calls.inc({ method, code });
    this.#callSeconds.observe({ method }, durationMs / 1_000);
  }

  streamOpened(method: string): void {
    this.#streamsOpen.inc({ method });
  }

  streamClosed(method: string, code: ErrorCode | "OK"): void {
    this.#streamsOpen.dec({ method });
    this.#streamsEnded.inc({ method, code });
  }

  kafkaAnswered(api: string, durationMs: number): void {
    this.#kafkaSeconds.observe({ api }, durationMs / 1_000);
  }

  /** Adds the gauge of connected Kafka clients by software and version. Called once. */
  watchClients(read: () => Iterable<ConnectedClient>): void {
    this.addLabelledGauge({
      name: "kafka_clients",
      help: "Connections of Kafka's clients by their software.",
      labels: ["software", "version"],
      read: () => countBySoftware(read()),
    });
  }

  appended(bytes: number, durationMs: number): void {
    this.#batchesIn.inc();
    this.#bytesIn.inc(bytes);
    this.#produceSeconds.observe(durationMs / 1_000);
  }

  appendFailed(code: ErrorCode): void {
    this.#produceErrors.inc({ code });
  }

  fetched(batchCount: number, bytes: number): void {
    this.#batchesOut.inc(batchCount);
    this.#bytesOut.inc(bytes);
  }

  relayed(sizeBytes: number): void {
    this.#relayedBytes.inc(sizeBytes);
  }

  fetchedFromFollower(bytes: number): void {
    this.#followerBytesOut.inc(bytes);
  }

  recoded(): void {
    this.#recodedOut.inc();
  }

  fetchFailed(code: ErrorCode): void {
    this.#fetchErrors.inc({ code });
  }

  watchInflightBytes(read: () => number): void {
    const help = "Bytes of memory that unanswered record batches take.";
    this.addGauge({ name: "produce_inflight_bytes", help, read });
  }

  watchCallMemory(read: { readonly bytes: () => number; readonly stalled: () => number }): void {
    const help = "Memory that calls hold for clients: incomplete requests and unread responses.";
    this.addGauge({ name: "client_calls_bytes", help, read: read.bytes });
    const stalled = "Calls ended because their clients were too slow.";
    this.addCounter({ name: "client_calls_stalled", help: stalled, read: read.stalled });
  }

  watchConnections(read: { readonly open: () => number; readonly refused: () => number }): void {
    this.#listeners.push(read);
    // Each client port calls this. The first call adds the metrics, which sum over all ports.
    if (this.#listeners.length > 1) return;
    const sum = (key: "open" | "refused"): number =>
      this.#listeners.reduce((total, listener) => total + listener[key](), 0);
    const help = "Open client connections.";
    this.addGauge({ name: "client_connections", help, read: () => sum("open") });
    const refused =
      "Refused client connections: over the limit, or the HTTP/2 handshake timed out.";
    const readRefused = (): number => sum("refused");
    this.addCounter({ name: "client_connections_refused", help: refused, read: readRefused });
  }
}

function registerGauge<Label extends string>(
  registry: Registry,
  { name, help, labels, read }: LabelledSource<Label>,
): void {
  new Gauge<string>({
    name: `stratalog_${name}`,
    help,
    labelNames: [...labels],
    registers: [registry],
    async collect() {
      const series = await read();
      this.reset();
      for (const { labels: values, value } of series) this.set(values, value);
    },
  });
}

/** Kinds of software in the metric of Kafka's clients; the rest is counted as "other". */
const SOFTWARE_MAX = 50;

function* countBySoftware(clients: Iterable<ConnectedClient>): Generator<{
  readonly labels: { readonly software: string; readonly version: string };
  readonly value: number;
}> {
  const counts = new Map<string, number>();
  for (const { software } of clients) {
    const key = software === undefined ? "unknown " : `${software.name} ${software.version}`;
    const known = counts.has(key) || counts.size < SOFTWARE_MAX ? key : "other ";
    counts.set(known, (counts.get(known) ?? 0) + 1);
  }
  for (const [key, value] of counts) {
    const [software = "", version = ""] = key.split(" ");
    yield { labels: { software, version }, value };
  }
}
