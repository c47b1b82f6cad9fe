import { Counter, Gauge, Histogram, Registry } from "@prometheus-io/client";

const PREFIX = "stratalog_gateway_";
const SECONDS_BUCKETS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5, 25];

/** What the gauges read when they are scraped. */
export interface GatewayReadings {
  readonly openRequests: () => number;
  readonly clients: () => number;
  readonly memoryUsedBytes: () => number;
  readonly memoryKeptBytes: () => number;
  readonly memoryLimitBytes: number;
}

/** The gateway's metrics. No label has a name or a key, because anyone may read them. */
export class GatewayMetrics {
  readonly #registry = new Registry();
  readonly #requests: Counter<"route" | "status">;
  readonly #writeSeconds: Histogram;

  constructor(readings: GatewayReadings) {
    const named = (name: string, help: string) => {
      return { name: PREFIX + name, help, registers: [this.#registry] };
    };
    const gauge = (name: string, help: string, read: () => number): Gauge =>
      new Gauge({
        ...named(name, help),
        collect() {
          this.set(read());
        },
      });
    this.#requests = new Counter({
      ...named(
        "requests_total",
        "Requests that have ended. A stream that fails has its problem's status.",
      ),
      labelNames: ["route", "status"],
    });
    this.#writeSeconds = new Histogram({
      ...named("write_duration_seconds", "Time from the start of a write to its answer."),
      buckets: SECONDS_BUCKETS,
    });
    gauge("open_requests", "Requests in progress, with waits and streams.", readings.openRequests);
    gauge("clients", "Clients of the cluster, one for each token in use.", readings.clients);
    gauge("memory_used_bytes", "The used part of the memory budget.", readings.memoryUsedBytes);
    gauge(
      "memory_kept_bytes",
      "Unused budget that holds records for next pages.",
      readings.memoryKeptBytes,
    );
    gauge("memory_limit_bytes", "The memory budget.", () => readings.memoryLimitBytes);
    gauge("resident_memory_bytes", "Memory of the process.", () => process.memoryUsage.rss());
  }

  /** Counts a request. `writeMs` is the time that it took, if it is a write. */
  count(route: string, status: number, writeMs: number | undefined): void {
    this.#requests.inc({ route, status });
    if (writeMs !== undefined) this.#writeSeconds.observe(writeMs / 1_000);
  }

  /** All metrics, in Prometheus's text format. */
  text(): Promise<string> {
    return this.#registry.metrics();
  }
}
