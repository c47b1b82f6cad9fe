import type { Stratalog } from "@stratalog/client";
import type { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { ERASURE, eraseAfterJobs, KEY_INDEX, MESSAGE_IDS } from "./feature-writers.ts";
import { PASSWORD } from "./fixture.ts";

// The fixture "0.10.0-defaults" has what feature level 11 treats differently, for base-level.test.ts.

export const ADMIN = { user: "admin", password: PASSWORD };

/** Stores that fixture's data with a release's broker, and with its SDK from `connect`. */
export async function writeEarlierDefaults(
  cluster: ProcessCluster,
  connect: (options?: object) => Promise<Stratalog>,
) {
  const log = await connect();
  const create = (name: string, config: Record<string, string>) =>
    log.admin().createTopic({ name, partitions: 1, config });
  const forever = { "retention.ms": "-1" };
  await create("plain", {});
  await create("bank", { ...KEY_INDEX, ...MESSAGE_IDS });
  await create("cut", KEY_INDEX);
  await create("usage", { ...MESSAGE_IDS, ...forever });
  await create("letters", { ...ERASURE, ...forever });
  for (const topic of ["plain", "bank", "cut", "usage"]) {
    for (const [key, id] of [
      ["ann", "1"],
      ["bob", "2"],
    ]) {
      const hasIds = topic === "bank" || topic === "usage";
      await log.producer().send({ topic, key, value: 1, ...(hasIds && { id }) });
    }
  }
  await log.admin().deleteRecords("cut", { before: { offset: 1n } });
  const jobs = await eraseAfterJobs(log, "letters");

  // The default of the archive is younger than those topics.
  const broker = cluster.broker(1);
  await broker.stop();
  Object.assign(broker.plan.settings, {
    "retention.ms": 200_000,
    "remote.storage.default": "true",
  });
  await broker.start();
  await eventually("the default of the archive", async () => {
    const name = `new-${Date.now()}`;
    await create(name, forever);
    const { topics } = await log.admin().describeArchive();
    return topics.some((topic) => topic.name === name);
  });
  await log.access().init({ name: ADMIN.user, password: ADMIN.password });
  await (await connect({ auth: ADMIN })).access().setMode("enforce");
  return { features: { jobs }, topics: {} };
}
