import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { DEADLINES } from "@stratalog/base/testing";
import { expect, onTestFinished, test } from "vitest";
import { S3Client } from "../../../packages/log/object-store/src/s3/s3-client.ts";
import { needsS3Server, S3Server } from "../../kit/outside/s3-server.ts";
import { canRun } from "../../kit/skips.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { NEEDS_MINIO, startMinio } from "../../kit/outside/minio-server.ts";
import { ErasingCluster, QUICK } from "./erasing-cluster.ts";

const VERSIONING = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

/** What the owner of the bucket does, and no broker. */
async function ownerOf(settings: Record<string, string>) {
  const keys = await readFile(settings["remote.storage.keys.file"], "utf8");
  const [accessKeyId, secretAccessKey] = keys.split("\n").map((line) => line.split("=")[1]);
  const client = new S3Client(async () => ({ accessKeyId, secretAccessKey }));
  onTestFinished(() => client.close());
  const endpoint = settings["remote.storage.endpoint"];
  const address = { endpoint, bucket: "stratalog", region: "us-east-1", isPathStyle: true };
  const send = async (request): Promise<string> => {
    const answer = await client.send(
      address,
      { key: "", ...request },
      AbortSignal.timeout(DEADLINES.waitMs),
    );
    const text = Buffer.from(answer.body).toString();
    expect(answer.status, text).toBeLessThan(300);
    return text;
  };
  return {
    keepVersions: () =>
      send({ method: "PUT", query: { versioning: "" }, body: [Buffer.from(VERSIONING)] }),
    async oldVersions() {
      const xml = await send({ method: "GET", query: { versions: "" } });
      return [...xml.matchAll(/<Version>.*?<\/Version>/gs)]
        .filter(([row]) => !row.includes("<IsLatest>true"))
        .map(([row]) => ({
          key: /<Key>(.*?)</.exec(row)[1],
          id: /<VersionId>(.*?)</.exec(row)[1],
        }));
    },
    async expire(versions): Promise<void> {
      for (const { key, id } of versions) {
        await send({ method: "DELETE", key, query: { versionId: id } });
      }
    },
  };
}

async function erasesOnceVersionsAreGone(settings: Record<string, string>): Promise<void> {
  const owner = await ownerOf(settings);
  await owner.keepVersions();
  await using cluster = await ErasingCluster.start(1, settings);
  await cluster.log.admin().createTopic({ name: "people", keyIndex: true, config: QUICK });
  const people = cluster.log.stream({ topic: "people" });
  for (const name of ["ada", "bob", "eve"]) await people.append(name, [`secret of ${name}`]);
  await cluster.spread("secret of eve", 2);
  const erase = async (name: string) => {
    const written = await people.delete(name, { erase: true });
    await cluster.waitFor(written, "old versions", (waits) => /old version/.test(waits.join()));
    return written;
  };

  const ofAda = await erase("ada");
  await sleep(Number(QUICK["erasure.ms"]));
  const [address] = cluster.processes.addresses;
  const health = await runStrata(`cluster health --wait 300 --brokers ${address}`, {});
  expect(health).toMatchObject({ code: 0, stderr: expect.not.stringContaining("overdue") });

  // The base that the next erasure replaces has nothing of Ada, so it does not hold her erasure up.
  const withAda = await owner.oldVersions();
  const ofBob = await erase("bob");
  await owner.expire(withAda);
  await cluster.expectErased(ofAda, ["secret of ada"]);
  expect((await cluster.log.admin().describeErasure(ofBob)).isErased).toBe(false);
  await owner.expire(await owner.oldVersions());
  await cluster.expectErased(ofBob, ["secret of bob"]);
}

test.skipIf(!canRun(needsS3Server("an erasure in a bucket with versioning")))(
  "an erasure is confirmed once SeaweedFS has no old version of its records, and is not overdue",
  async () => {
    await using server = await S3Server.start();
    await erasesOnceVersionsAreGone(server.settings());
  },
);

test.skipIf(!canRun({ ...NEEDS_MINIO, name: "an erasure with versioning on MinIO" }))(
  "an erasure is confirmed once MinIO has no old version of its records, and is not overdue",
  async () => {
    const directory = await mkdtemp(join(tmpdir(), "stratalog-minio-"));
    const server = await startMinio(directory);
    onTestFinished(async () => {
      await server.stop();
      await rm(directory, { recursive: true, force: true });
    });
    await erasesOnceVersionsAreGone(server.settings());
  },
);
