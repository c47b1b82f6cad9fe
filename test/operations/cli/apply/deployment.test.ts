// `strata apply` as a deployment runs it: in a process of its own, beside brokers that are starting.
import { readFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../../kit/clusters/process-cluster.ts";
import { blocksOf } from "../../../kit/repository/told-commands.ts";
import { repositoryRoot } from "../../../kit/skips.ts";
import { startStrata, strata } from "../../../kit/strata/strata-process.ts";

const page = readFileSync(join(repositoryRoot, "docs/operations/cluster-file.md"), "utf8");
const EXAMPLE = blocksOf(page).find(({ language }) => language === "yaml")?.code ?? "";

it.each([1, 3] as const)(
  "two deployments apply the manual's file while a secured cluster of %i starts",
  async (brokers) => {
    const folder = await mkdtemp(join(tmpdir(), "stratalog-apply-"));
    onTestFinished(() => rm(folder, { recursive: true, force: true }));
    const [file, password] = [
      join(folder, "stratalog.yaml"),
      join(folder, "secrets/shop.password"),
    ];
    await mkdir(join(folder, "secrets"));
    await mkdir(join(folder, "archive"));
    await writeFile(file, EXAMPLE);
    await writeFile(password, "a long enough password\n");
    await using cluster = await ProcessCluster.create({
      brokers,
      settings: {
        "access.admin.password.file": password,
        "remote.storage.url": pathToFileURL(join(folder, "archive")).href,
      },
    });
    const login = ["--user", "admin", "--password-file", password];
    const connection = ["--brokers", cluster.addresses.join(","), ...login];
    const runs = [1, 2].map(() => startStrata(["apply", file, ...connection]));
    onTestFinished(() => runs.forEach(({ child }) => child.kill()));
    await cluster.startAll();
    for (const { finished } of runs) {
      const { code, stderr } = await finished;
      expect(code, stderr).toBe(0);
    }

    const unchanged = { code: 0, stdout: "", stderr: expect.stringContaining("no changes") };
    expect(await strata(["apply", file, ...connection])).toMatchObject(unchanged);
    const { stdout: input } = await strata(["export", ...connection]);
    expect(input.match(/replicationFactor: /g) ?? []).toHaveLength(brokers === 1 ? 0 : 3);
    // The default backup is the brokers' choice, and not the topic's.
    expect(input).not.toMatch(/tieredStorage|remote\./);
    expect(await strata(["apply", "-", ...connection], { input })).toMatchObject(unchanged);
  },
);

it("gives up on a cluster that does not start", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 1 });
  const args = ["apply", "-", "--brokers", cluster.addresses.join(), "--request-timeout", "1s"];
  expect(await strata(args, { input: "topics: [{ name: a }]" })).toMatchObject({ code: 4 });
});
