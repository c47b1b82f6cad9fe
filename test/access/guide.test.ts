// The commands of docs/operations/access-control.md, run by a shell as they stand.
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import { blocksOf } from "../kit/repository/told-commands.ts";
import { repositoryRoot } from "../kit/skips.ts";
import { STRATA } from "../kit/strata/strata-program.ts";

it("the guide leads from open to enforced", async () => {
  await using cluster = await startTestCluster();
  const [address = ""] = cluster.addresses;
  const cwd = await mkdtemp(join(tmpdir(), "stratalog-access-guide-"));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const env = {
    XDG_CONFIG_HOME: cwd,
    NODE: process.execPath,
    PROGRAM: STRATA,
  };
  const run = async (line: string): Promise<string> => {
    const script = `strata() { "$NODE" "$PROGRAM" "$@"; }; ${line.replace("127.0.0.1:9105", address)}`;
    const [code, text] = await new Promise<[unknown, string]>((resolve) => {
      execFile("/bin/sh", ["-c", script], { cwd, env }, (error, out, err) =>
        resolve([error?.code ?? 0, out + err]),
      );
    });
    expect(code, `${line}\n${text}`).toBe(Number(/# exit code (\d+)/.exec(line)?.[1] ?? 0));
    return text;
  };
  const saved = async (name: string): Promise<string> =>
    (await readFile(join(cwd, name), "utf8")).trim();

  await run(`strata profile add test --brokers ${address}`);
  const guide = await readFile(join(repositoryRoot, "docs/operations/access-control.md"), "utf8");
  let terminal = "";
  for (const line of blocksOf(guide).flatMap(({ code }) => code.trim().split("\n")))
    terminal += await run(line);

  expect(terminal).toContain("billing has read on topic sales* (matches 1 topic: sales)");
  expect(terminal).toMatch(/would refuse:[^]*billing +read on group billing/);
  expect(terminal).toContain("ACCESS_DENIED: user shop lacks read on topic sales");
  expect(terminal).toContain("of 10.0 MiB/s");
  expect(Object.keys(JSON.parse(await saved("admin.json")) as object)).toEqual([
    "name",
    "verifiers",
  ]);
  const visible = terminal + (await saved("stratalog/profiles.json"));
  for (const file of ["ops.password", "shop.password", "billing.token"]) {
    expect(visible).not.toContain(await saved(file));
  }

  expect(JSON.parse(await run("strata access status --json"))).toMatchObject({
    refusals: [
      {
        event: "denied",
        user: "shop",
        needs: "read on topic sales",
        right: "read",
        resource: "topic",
        name: "sales",
      },
    ],
  });
  expect(await run("strata access revoke billing --read sales # exit code 3")).toMatch(
    /nothing revoked.*\n {2}still allowed by read on topic sales\*/,
  );
  expect(await run("strata access check shop read sales # exit code 5")).toMatch(/^no: /);
});
