// Commands that print many records: how they write, and what they count as done.
import { readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { beforeAll, expect, it } from "vitest";
import { RunningProgram, startStrata, strata } from "../../kit/strata/strata-process.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";

/** Far more than a pipe holds. One value is larger than a write. */
const VALUES = Array.from({ length: 20_000 }, (_, at) =>
  `${at} ü`.padEnd(at === 9_000 ? 400_000 : 200, "x"),
);
const lines = (from: number, to?: number): string => `${VALUES.slice(from, to).join("\n")}\n`;
const countLines = (text: string): number => text.split("\n").length - 1;
const consume = (group: string): string[] => [
  "consume",
  "clicks",
  "--group",
  group,
  "--from",
  "start",
];

let log: Stratalog;
let env: Record<string, string>;
let folder: string;
beforeAll(async () => {
  const cluster = await startTestCluster();
  log = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
  env = {
    STRATALOG_BROKERS: cluster.addresses.join(","),
    STRATALOG_REQUEST_TIMEOUT: `${DEADLINES.requestMs}ms`,
  };
  folder = await mkdtemp(join(tmpdir(), "stratalog-output-"));
  await log.admin().createTopic({ name: "clicks", partitions: 1 });
  await log.producer().sendBatch({ topic: "clicks", records: VALUES.map((value) => ({ value })) });
  return async () => {
    await log.close();
    await cluster[Symbol.asyncDispose]();
    await rm(folder, { recursive: true });
  };
});

async function committed(group: string): Promise<number> {
  const { offsets } = await log.admin().describeGroup(group);
  return Number(offsets[0]?.offset ?? 0);
}

/** Starts a command whose output is not read after its first bytes. */
async function startStalled(args: readonly string[]): Promise<RunningProgram> {
  const program = startStrata(args, env);
  program.child.stdout?.once("data", () => program.child.stdout?.pause());
  await program.says("0 ü");
  return program;
}

it("many records share a write", async () => {
  const observer = join(folder, "count-writes.cjs");
  await writeFile(
    observer,
    `let count = 0;
    const { write } = process.stdout;
    process.stdout.write = (...args) => (count++, write.apply(process.stdout, args));
    process.on("exit", () => console.error(count));`,
  );
  const args = ["--require", observer, STRATA, "replay", "clicks"];
  const { stdout, stderr } = await new RunningProgram(process.execPath, args, { env }).finished;
  expect(stdout === lines(0)).toBe(true);
  expect(Number(stderr.trim().split("\n").at(-1))).toBeLessThan(VALUES.length / 20);
});

it("a group continues after the last of --max records", async () => {
  const first = await strata([...consume("steps"), "--max", "1234"], { env });
  const second = await strata([...consume("steps"), "--max", "2"], { env });
  expect([first.stdout, second.stdout]).toEqual([lines(0, 1234), lines(1234, 1236)]);
  expect(await committed("steps")).toBe(1236);
});

it("a group does not commit what a reader that has stopped never got", async () => {
  const program = await startStalled([...consume("stalled"), "--max", `${VALUES.length}`]);
  await expect.poll(() => committed("stalled")).toBeGreaterThan(0);
  program.child.stdout?.destroy();
  expect(await program.finished).toMatchObject({ code: 0 });
  expect(await committed("stalled")).toBeLessThan(VALUES.length / 2);
});

it("after Ctrl-C behind a slow reader, a replay's cursor follows its last line", async () => {
  const program = await startStalled(["replay", "clicks", "--print-cursor"]);
  program.child.kill("SIGINT");
  await program.says("cursor: ");
  program.child.stdout?.resume();
  const { code, stdout, stderr } = await program.finished;
  expect(code).toBe(130);
  const cursor = /cursor: (\S+)/.exec(stderr)?.[1] ?? "";
  const rest = await strata(["replay", "clicks", "--from", cursor], { env });
  expect(stdout + rest.stdout === lines(0)).toBe(true);
});

it("a write of which a file takes only a part fails the command, and is not committed", async () => {
  const file = join(folder, "limited");
  const command = [process.execPath, STRATA, ...consume("full"), "--max", "100"];
  // The signal for a file that is too large would end the process.
  const script = 'trap "" XFSZ; ulimit -f 10; exec "$@" > "$0"';
  const program = new RunningProgram("sh", ["-c", script, file, ...command], { env });
  const { code, stderr } = await program.finished;
  expect([code, stderr]).toEqual([1, expect.stringContaining("cannot write the output")]);
  expect(await committed("full")).toBeLessThanOrEqual(countLines(readFileSync(file, "utf8")));
});
