import { ACCESS_MODES, expiringTokens } from "@stratalog/access";
import type { Services } from "@stratalog/services";
import type { BrokerMetrics } from "../telemetry/broker-metrics.ts";
import type { BrokerAccess } from "./broker-access.ts";

/** Adds the metrics of access control. None names a user. */
export function addAccessMetrics(
  metrics: BrokerMetrics,
  { metadata, audit, quotas }: Services,
  access: BrokerAccess,
): void {
  metrics.addLabelledGauge({
    name: "access_mode",
    help: "1 for the access control mode that this broker applies: open, report or enforce.",
    labels: ["mode"],
    read: () =>
      ACCESS_MODES.map((mode) => ({
        labels: { mode },
        value: Number(mode === metadata.image.access.mode),
      })),
  });
  metrics.addLabelledCounter({
    name: "access_events",
    help:
      "Audited events by kind: denied, reported (would be denied in mode enforce), " +
      "log-in-failed, changed.",
    labels: ["event"],
    read: () =>
      Object.entries(audit.counts).map(([event, value]) => ({ labels: { event }, value })),
  });
  metrics.addGauge({
    name: "access_users",
    help: "Users of the cluster.",
    read: () => metadata.image.access.users.size,
  });
  metrics.addLabelledGauge({
    name: "access_tokens_expiring",
    help:
      "Tokens that have expired or are in the last tenth of their lifetime (at most 30 days), " +
      "and whose user has none that lasts longer. The lifetime is brief (a day or less) or long.",
    labels: ["lifetime"],
    read: () => {
      const tokens = expiringTokens(metadata.image.access, access.host.time.clock.wallMs());
      return ["brief", "long"].map((lifetime) => ({
        labels: { lifetime },
        value: tokens.filter((token) => token.lifetime === lifetime).length,
      }));
    },
  });
  metrics.addGauge({
    name: "access_slowed_users",
    help: "Users that are being throttled by a quota on this broker.",
    read: () => quotas.usage().filter(({ isSlowed }) => isSlowed).length,
  });
  metrics.addGauge({
    name: "access_age_seconds",
    help:
      "Time since the controller confirmed this broker's users and permissions, or since its " +
      "start.",
    read: () => access.ageMs / 1_000,
  });
  metrics.addGauge({
    name: "access_peer_port_weak",
    help: "1 while the mode is enforce and a client could pose as a broker on the peer port.",
    read: () => Number(access.isPeerPortWeak),
  });
}
