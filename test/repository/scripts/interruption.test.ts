import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { runsOn } from "@stratalog/base/testing";
import { expect, it, onTestFinished } from "vitest";
import { livingProcesses } from "../../../scripts/process-tree.mjs";

const RUN_PROGRAM = new URL("../../../scripts/run-program.mjs", import.meta.url).href;
const STUBBORN = `process.on("SIGTERM", () => {}); console.log("%s", String(process.pid)); setTimeout(() => {}, 120_000);`;

const inOwnGroup = (source) => `
  import { spawn } from "node:child_process";
  spawn(process.execPath, ${JSON.stringify(argsOf(source))}, { detached: true, stdio: "inherit" });`;
const asStep = (source) => `
  import { runProgram } from ${JSON.stringify(RUN_PROGRAM)};
  await runProgram(${JSON.stringify(argsOf(source))}, { timeoutMs: 120_000 });
  console.log("the next step");`;
const argsOf = (source) => ["--input-type=module", "-e", source];

it.runIf(runsOn("POSIX", "signals")).each(["SIGTERM", "SIGINT"] as const)(
  "%s ends a run with all its descendants, also in other process groups",
  async (signal) => {
    const run = spawn(process.execPath, argsOf(asStep(asStep(inOwnGroup(STUBBORN)))));
    const pid = Number(String((await once(run.stdout, "data"))[0]));
    const isAlive = () => livingProcesses().some((each) => each.pid === pid);
    onTestFinished(() => {
      if (isAlive()) process.kill(pid, "SIGKILL");
    });
    expect(isAlive()).toBe(true);
    let output = "";
    run.stdout.on("data", (chunk) => (output += chunk));
    const closed = once(run, "close");
    run.kill(signal);
    await expect.poll(isAlive).toBe(false);
    expect(await closed).toEqual([1, null]);
    expect(output).toBe("");
  },
);

it.runIf(runsOn("POSIX", "signals"))(
  "starts no further step when the signal ends a step before it reaches the run",
  () => {
    const interrupt = `process.kill(process.pid, "SIGINT")`;
    const afterStep = `process.once("SIGCHLD", () => setImmediate(() => ${interrupt}));`;
    const source = afterStep + asStep(`${interrupt}; setTimeout(() => {}, 120_000);`);
    const { status, stdout } = spawnSync(process.execPath, argsOf(source), { encoding: "utf8" });
    expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
  },
);
