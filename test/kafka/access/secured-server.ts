import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { grantsOf } from "@stratalog/services/testing";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { makeCertificates, tlsSettings } from "../../kit/clusters/certificates.ts";

/** The password of every user. */
export const PASSWORD = "correct-horse";

export type SecuredServer = Awaited<ReturnType<typeof startSecuredServer>>;

/**
 * Brokers in `enforce`, with TLS for Kafka's clients and the topics "orders" and "payroll". "admin"
 * may do everything. "shop" may use the topics "orders*" and the groups "shop*".
 */
export async function startSecuredServer(brokers: 1 | 3) {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-sasl-"));
  makeCertificates(directory);
  const settings = {
    ...tlsSettings("kafka", directory, "none"),
    "group.initial.rebalance.delay.ms": 0,
  };
  const cluster = await ProcessCluster.start({ brokers, servesKafka: true, settings });
  const root = connect({ brokers: cluster.addresses, auth: { user: "admin", password: PASSWORD } });
  const access = root.access();
  const stop = async (): Promise<void> => {
    await root.close();
    await cluster[Symbol.asyncDispose]();
    await rm(directory, { recursive: true });
  };
  try {
    await using first = connect({ brokers: cluster.addresses });
    for (const name of ["orders", "payroll"]) {
      await first.admin().createTopic({ name, partitions: 1 });
    }
    await first.access().init({ name: "admin", password: PASSWORD });
    const grants = grantsOf("read topic orders*", "write topic orders*", "read group shop*");
    await access.createUser({ name: "shop", password: PASSWORD, grants });
    await access.setMode("enforce");
  } catch (error) {
    await stop();
    throw error;
  }
  return { brokers: cluster.kafkaAddresses, directory, access, stop };
}
