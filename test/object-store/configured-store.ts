import { present, silentLogger } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment } from "@stratalog/broker";
import type { ObjectStore } from "@stratalog/object-store";

/** The store that a broker with these settings has, thread included. */
export function configuredStore(settings: Readonly<Record<string, string>>): ObjectStore {
  const flags = Object.entries(settings).map(([key, value]) => `${key}=${value}`);
  const config = loadBrokerConfig({ flags: ["node.id=1", "data.dir=unused", ...flags] });
  const environment = nodeEnvironment(config, { logger: silentLogger });
  return environment.openObjectStore(present(config.archive, "remote.storage.url"));
}
