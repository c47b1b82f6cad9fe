// The upgrade of a cluster that other machines can reach, and that has no access control.
import { createHash } from "node:crypto";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import type { BrokerProcess } from "../kit/clusters/broker-process.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { releasedProgram } from "../kit/repository/releases.ts";
import { strata } from "../kit/strata/strata-process.ts";
import { STRATA } from "../kit/strata/strata-program.ts";

const OLD = releasedProgram("0.10.0", "the upgrade of an open cluster");
// A proxy's name exposes the console, although every port stays on loopback.
const EXPOSED = { "console.url": "https://log.invalid/" };

async function filesOf({ plan }: BrokerProcess): Promise<Record<string, string>> {
  const entries = await readdir(join(plan.directory, "data"), {
    recursive: true,
    withFileTypes: true,
  });
  const hashes: Record<string, string> = {};
  for (const { parentPath, name } of entries.filter((entry) => entry.isFile())) {
    const path = join(parentPath, name);
    hashes[path] = createHash("sha1")
      .update(await readFile(path))
      .digest("hex");
  }
  return hashes;
}

function check({ plan }: BrokerProcess, ...flags: readonly string[]) {
  return strata(["broker", "--config", join(plan.directory, "broker.yaml"), "--check", ...flags]);
}

it.skipIf(OLD === undefined)(
  "halts at the first broker, which can go back, and goes on with an administrator",
  { timeout: 300_000 },
  async () => {
    const settings = { ...EXPOSED, "retention.ms": 604_800_000 };
    await using cluster = await ProcessCluster.create({ brokers: 3, settings });
    for (const broker of cluster.brokers) broker.program = OLD;
    await cluster.startAll();
    await using log = connect({ brokers: cluster.addresses });
    await log.admin().createTopic({ name: "accounts", partitions: 1, keyIndex: true });
    const send = async () =>
      (await log.producer().send({ topic: "accounts", key: "a", value: 1 })).offset;
    expect(await send()).toBe(0n);

    const first = cluster.broker(1);
    const refusal = expect.stringMatching(/listeners\.http \(log\.invalid\).*access\.admin\.file/);
    expect(await check(first)).toMatchObject({ code: 1, stderr: refusal });
    await first.stop();
    const before = await filesOf(first);
    expect(await check(first, "--insecure")).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("retention.ms, and will grow: accounts."),
    });
    first.program = STRATA;
    await first.spawn();
    expect([await first.ended(), await first.logTail(1)]).toEqual([1, refusal]);
    expect(await filesOf(first)).toEqual(before);
    expect(await send()).toBe(1n);
    first.program = OLD;
    await first.start();
    await first.stop();

    const file = join(cluster.directory, "admin.json");
    const hashed = JSON.parse((await strata(["user", "hash", "admin"])).stdout);
    await writeFile(file, JSON.stringify({ ...hashed, mode: "report" }));
    Object.assign(first.plan.settings, { "access.admin.file": file });
    first.program = STRATA;
    await first.start();
    expect((await log.access().describe()).mode).toBe("report");
    // The second broker needs no file, because it has stored the new mode.
    const second = cluster.broker(2);
    await second.stop();
    second.program = STRATA;
    await second.start();
    expect(await send()).toBe(2n);
  },
);
