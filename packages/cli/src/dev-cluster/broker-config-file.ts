import { writeFile } from "node:fs/promises";
import { settingsYaml } from "../output/settings-yaml.ts";
import { type ClusterPlan, type DevDirectory, LOOPBACK } from "./dev-directory.ts";

/** Smaller than the default: an empty cluster of three brokers would fill hundreds of MiB. */
const WAL_FILE_BYTES = 16 * 1024 * 1024;

/** Writes the YAML file of each broker, which `strata broker --config` takes as it is. */
export async function writeBrokerConfigs(
  directory: DevDirectory,
  plan: ClusterPlan,
): Promise<void> {
  // All brokers are seeds, because any of them may have become a voter of the controller.
  const seeds = plan.brokers.map(({ id, peerPort }) => `${id}@${LOOPBACK}:${peerPort}`);
  for (const broker of plan.brokers) {
    const settings = settingsYaml({
      "node.id": broker.id,
      "data.dir": directory.dataPath(broker.id),
      seeds,
      "listeners.client.port": broker.clientPort,
      "listeners.kafka.port": broker.kafkaPort,
      "listeners.peer.port": broker.peerPort,
      "listeners.http.port": broker.httpPort,
      "wal.file.bytes": WAL_FILE_BYTES,
    });
    const head =
      "# `strata dev` rewrites this file at every start. Pass your own settings with --set.";
    await writeFile(directory.configPath(broker.id), `${head}\n${settings}\n`);
  }
}
