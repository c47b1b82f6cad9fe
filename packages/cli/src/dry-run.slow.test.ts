import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { createProgram } from "./program.ts";

let cluster: TestCluster;
let log: Stratalog;
let folder: string;

beforeAll(async () => {
  cluster = await startTestCluster();
  folder = await mkdtemp(join(tmpdir(), "stratalog-dry-run-"));
  vi.stubEnv("XDG_CONFIG_HOME", folder);
  vi.stubEnv("STRATALOG_BROKERS", cluster.addresses.join(","));
  const anonymous = cluster.connect();
  await anonymous.access().init({ name: "ops", password: "a long enough password" });
  await anonymous.close();
  vi.stubEnv("STRATALOG_USER", "ops");
  vi.stubEnv("STRATALOG_PASSWORD", "a long enough password");
  log = cluster.connect();
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await log.close();
  await cluster.stop();
  await rm(folder, { recursive: true });
});

/** Runs a command line in this process, and resolves to its standard output. */
async function run(line: string): Promise<string> {
  const lines: string[] = [];
  const { signal } = new AbortController();
  await createProgram({
    output: { line: (text) => lines.push(text), fields() {}, note() {}, progress() {} },
    signal,
    force: signal,
    outliveTerminal() {},
    setExitCode: (code) => expect(code).toBe(0),
  }).parseAsync(line.split(" "), { from: "user" });
  return lines.join("\n");
}

/** Checks that what `show` prints survives a dry run of `change`, and not the real one. */
async function expectPreview(change: string, show: string, remains: string): Promise<void> {
  expect(await run(`${change} --dry-run`)).toContain("would");
  expect(await run(show)).toContain(remains);
  await run(change);
  await expect.poll(() => run(show)).not.toContain(remains);
}

describe("--dry-run", () => {
  it("keeps a user with its permissions, quota and token", async () => {
    await run("user create shop");
    await run("access grant shop --write orders");
    await run("quota set shop --connections 77");
    const { id } = JSON.parse(await run("token create shop -o json")) as { id: string };
    await expectPreview("access revoke shop --all", "user describe shop", "orders");
    await expectPreview("quota remove shop", "user describe shop", "connections 77");
    await expectPreview(`token revoke ${id}`, "token list", id);
    expect(JSON.parse(await run("user delete shop --dry-run -o json"))).toEqual({
      name: "shop",
      state: "dry-run",
      dryRun: true,
    });
    await expectPreview("user delete shop --yes", "user list", "shop");
  });

  it("keeps a job", async () => {
    await run("queue create mail -p 1");
    await log.queue({ name: "mail" }).add({ value: "hello" });
    await expectPreview("queue cancel mail 0/0", "queue peek mail", "hello");
  });

  it("keeps a transaction open", async () => {
    await run("topic create ledger");
    const producer = log.producer({ transactionalId: "billing-1" });
    const aborted = producer.transaction(async (tx) => {
      await tx.send({ topic: "ledger", value: 1 });
      await expectPreview("transaction abort billing-1", "transaction list", "billing-1");
    });
    await expect(aborted).rejects.toMatchObject({ code: "TRANSACTION_ABORTED" });
  });

  it("keeps a profile", async () => {
    await run("profile add staging");
    await expectPreview("profile remove staging", "profile list", "staging");
  });
});
