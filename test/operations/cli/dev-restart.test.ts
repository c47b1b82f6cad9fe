// A broker of `strata dev` dies, and its user does what the terminal says.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type RunningProgram, startStrata, strata } from "../../kit/strata/strata-process.ts";

let folder = "";
const running: RunningProgram[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "stratalog-dev-"));
});

afterEach(async () => {
  for (const program of running.splice(0)) {
    program.child.kill("SIGINT");
    await program.finished;
  }
  await rm(folder, { recursive: true });
});

function start(args: readonly string[]): RunningProgram {
  const program = startStrata(args);
  running.push(program);
  return program;
}

describe("strata dev", () => {
  it("checks settings against the listeners that its brokers have", async () => {
    const setting = "listeners.kafka.advertised.host=localhost";
    // The tour's events are read after the settings, and before a broker starts.
    const more = ["--tour", "--events", "missing.jsonl"];
    const { stderr } = await strata(["dev", "--data", folder, "--set", setting, ...more]);
    expect(stderr).toContain("missing.jsonl");
  });

  it("tells how to start a broker again that died, and at its end that it runs on", async () => {
    const dev = start(["dev", "--data", folder]);
    await dev.says("Ctrl-C stops the cluster");
    const [, pid, address = ""] = /^ *2 +(\d+) +(\S+)/m.exec(dev.stderr) ?? [];
    process.kill(Number(pid), "SIGKILL");
    await dev.says("npx stratalog broker");
    const [, told = ""] = /^npx stratalog (broker .*)$/m.exec(dev.stderr) ?? [];

    const byHand = start(told.split(" "));
    const health = await strata(["cluster", "health", "--wait", "60", "--brokers", address]);
    expect([health.code, health.stdout]).toEqual([0, "healthy\n"]);

    dev.child.kill("SIGINT");
    expect((await dev.finished).code).toBe(0);
    expect(dev.stderr).toContain("Broker 2 was started by hand and is still running");
    byHand.child.kill("SIGINT");
    expect((await byHand.finished).code).toBe(0);
  });
});
