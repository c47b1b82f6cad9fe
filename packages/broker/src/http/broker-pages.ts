import type { BrokerMetrics } from "../telemetry/broker-metrics.ts";
import { type Page, type Pages, plain } from "@stratalog/gateways";

/** State of the broker that the pages show. They need no login, so no reason names a topic. */
export interface BrokerHealth {
  /**
   * Why the process should be replaced; undefined while it is healthy. It needs no quorum: a broker
   * that waits for others is healthy.
   */
  fatalReason(): string | undefined;
  /** Why clients should not be sent here; empty when the broker is ready. */
  unreadyReasons(): readonly string[];
  /** Why the next broker must not be stopped yet: those reasons, or replicas that are catching up. */
  catchUpReasons(): readonly string[];
  /** Whether the data directory belongs to a cluster. It needs no quorum. */
  isMember(): boolean;
}

/** /healthz, /readyz, /membership and /metrics. */
export function brokerPages(health: BrokerHealth, metrics: BrokerMetrics): Pages {
  return {
    "/healthz": () => {
      const reason = health.fatalReason();
      return reason === undefined ? plain(200, "ok") : plain(503, reason);
    },
    "/readyz": (query) => {
      const replicas = query.get("replicas");
      if (replicas === null) return readiness(health.unreadyReasons());
      if (replicas === "caught-up") return readiness(health.catchUpReasons());
      return plain(400, "the only value of `replicas` is caught-up");
    },
    "/membership": () => plain(200, health.isMember() ? "member" : "none"),
    "/metrics": async (_query, reader) => ({
      status: 200,
      contentType: metrics.registry.contentType,
      body: await metrics.textFor(reader),
    }),
  };
}

function readiness(reasons: readonly string[]): Page {
  const isReady = reasons.length === 0;
  return {
    status: isReady ? 200 : 503,
    contentType: "application/json",
    body: `${JSON.stringify({ ready: isReady, reasons })}\n`,
  };
}
