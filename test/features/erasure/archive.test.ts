import { listAll } from "@stratalog/object-store";
import { expect, test } from "vitest";
import { needsS3Server, S3Server } from "../../kit/outside/s3-server.ts";
import { canRun } from "../../kit/skips.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";
import { Bank } from "./bank.ts";
import { ErasingCluster, LATE, QUICK } from "./erasing-cluster.ts";
import { findInFiles } from "./find-text.ts";

/** One broker and the archive. */
const EVERYWHERE = 2;

const strata = (...words: readonly string[]) => runStrata(words.join(" "), {});

async function namesIn({ store }: ErasingCluster): Promise<readonly string[]> {
  const names = [];
  for await (const { name } of listAll(store, "")) names.push(name);
  return names;
}

async function expectIntactArchive({ processes }: ErasingCluster): Promise<void> {
  const verified = await strata("archive verify --deep --brokers", processes.addresses[0]);
  expect(verified).toMatchObject({ code: 0 });
}

function storeFlags({ storeSettings }: ErasingCluster): readonly string[] {
  const flags = { url: "--from", endpoint: "--endpoint", "keys.file": "--keys-file" };
  return Object.entries(flags).flatMap(([name, flag]) => [
    flag,
    storeSettings[`remote.storage.${name}`],
  ]);
}

/** Starts a cluster from the archive of one that has stopped, and takes that archive over. */
function restore({ storeSettings }: ErasingCluster): Promise<ErasingCluster> {
  return ErasingCluster.start(1, storeSettings, async ({ brokers: [{ plan }] }) => {
    const from = ["--from", storeSettings["remote.storage.url"], `${plan.directory}/data`];
    const restored = await strata("cluster restore", ...from, "--take-over --execute");
    expect(restored).toMatchObject({ code: 0 });
  });
}

test("a restore brings no erased event back, and carries out the marks that were pending", async () => {
  await using lost = await ErasingCluster.start(1);
  await Promise.all([
    lost.createTopic("done"),
    lost.createTopic("unmarked"),
    lost.createTopic("pending", LATE),
  ]);
  const banks = await Promise.all(
    ["done", "unmarked", "pending"].map((topic) => Bank.fill(lost, topic, EVERYWHERE)),
  );
  const [done, unmarked, pending] = banks;
  const [ofDone, ofUnmarked, ofPending] = await Promise.all(
    banks.map((bank) => bank.erase(lost.log)),
  );
  const erasedTexts = [...done.texts, ...unmarked.texts];
  await lost.expectErased([ofDone, ofUnmarked], erasedTexts);
  await lost.archived("pending");
  const { topicId } = await lost.log.admin().describeTopic("unmarked");
  await lost.processes.broker(1).kill();
  // Without its restore point, a partition is restored by the names of its objects.
  for (const name of await namesIn(lost)) {
    if (name.includes(`${topicId}/0/mark-`)) await lost.store.delete(name);
  }

  await using restored = await restore(lost);
  expect(await findInFiles(restored.processes.directory, erasedTexts)).toEqual([]);
  await restored.spread(pending.secrets.shared, EVERYWHERE);
  await restored.log.admin().alterConfig("pending", { set: QUICK });
  const { topic, partition, offset } = ofPending;
  await restored.waitFor(
    { topic, partition, offset },
    "the erasure",
    (waits) => waits.length === 0,
  );
  // The objects under the earlier id go too, but no confirmation waits for them.
  await restored.spread(pending.secrets.shared, 0);
  await restored.expectErased({ topic, partition, offset }, [...erasedTexts, ...pending.texts]);
  for (const bank of banks) await bank.expectNeighboursOnly(restored.log);
  await expectIntactArchive(restored);
});

test.skipIf(!canRun(needsS3Server("an erasure of kept records in an S3 bucket")))(
  "deleted events that the backup retention has kept are gone once their erasure is confirmed",
  async () => {
    await using server = await S3Server.start();
    const settings = { ...server.settings(), "remote.backup.retention.ms": "7d" };
    await using cluster = await ErasingCluster.start(1, settings);
    const admin = cluster.log.admin();
    await cluster.createTopic("bank", { "remote.upload.interval.ms": "1000" });
    const bank = await Bank.fill(cluster, "bank", EVERYWHERE);
    await cluster.archived("bank");
    const then = ["--metadata-at", new Date().toISOString()];
    const directory = `${cluster.processes.directory}/restored`;
    const planOf = (...flags: string[]) =>
      strata("cluster restore", ...storeFlags(cluster), directory, ...flags);
    await admin.deleteRecords("bank", { before: "latest" });
    const isSwept = async () => /bank\/0 +none/.test((await planOf()).stdout);
    await eventually("the sweep", isSwept, { pollMs: COMMAND_POLL_MS });
    expect(await planOf(...then)).toMatchObject({
      stdout: expect.stringMatching(/bank\/0 +0 to 11/),
      stderr: expect.stringContaining("the records below offset 12 were deleted after that time"),
    });

    await admin.alterConfig("bank", { set: QUICK });
    await cluster.expectErased(await bank.erase(cluster.log), bank.texts);
    expect((await planOf(...then)).stdout).toMatch(/bank\/0 +12 to 12/);
  },
);
