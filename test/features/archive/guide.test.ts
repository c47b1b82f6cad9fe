// The commands of docs/operations/tiered-storage.md, run by a shell as they stand.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { commandsOf } from "../../kit/repository/told-commands.ts";
import { devAddresses } from "../../kit/strata/manual-reader.ts";
import { RunningProgram, startStrata } from "../../kit/strata/strata-process.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";

it("the guide turns tiered storage on, checks it and turns it off", async () => {
  const folder = await mkdtemp(join(tmpdir(), "stratalog-archive-guide-"));
  const places = ["--data", join(folder, "data"), "--archive", join(folder, "history")];
  const cluster = startStrata(["dev", "--brokers", "1", ...places]);
  onTestFinished(async () => {
    cluster.child.kill("SIGINT");
    await cluster.finished;
    await rm(folder, { recursive: true });
  });
  await cluster.says("Ctrl-C stops the cluster");
  const env = {
    STRATALOG_BROKERS: devAddresses(cluster.stderr).join(","),
    NODE: process.execPath,
    PROGRAM: STRATA,
  };

  const commands = commandsOf("docs/operations/tiered-storage.md");
  expect(commands.length).toBeGreaterThan(4);
  for (const command of commands) {
    const script = `strata() { "$NODE" "$PROGRAM" "$@"; }; ${command}`;
    const { code, stderr } = await new RunningProgram("sh", ["-c", script], { env }).finished;
    expect({ command, code, stderr }).toMatchObject({ command, code: 0 });
  }
});
