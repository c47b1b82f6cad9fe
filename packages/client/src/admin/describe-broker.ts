import type { Cluster } from "../connection/cluster.ts";
import type { BrokerDetails } from "./admin-types.ts";
import { askBroker, type BrokerTarget } from "./ask-broker.ts";

/** Asks a broker for its settings and its uptime. */
export async function describeBroker(
  cluster: Cluster,
  target: BrokerTarget,
): Promise<BrokerDetails> {
  const { uptimeMs, settings } = await askBroker(cluster, target, (broker, limits) =>
    broker.call("AdminService", "describeBroker", { includeSettings: true }, limits),
  );
  return {
    brokerId: target.brokerId,
    uptimeMs,
    settings: settings.map(({ name, value, origin }) => ({
      name,
      value,
      isDefault: origin === "",
    })),
  };
}
