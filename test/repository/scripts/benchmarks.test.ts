import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runsOn } from "@stratalog/base/testing";
import { expect, it, onTestFinished } from "vitest";
import { killWithDescendants, livingProcesses } from "../../../scripts/process-tree.mjs";
import { runsLong } from "../../kit/long-tests.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";

const isLinux = runsOn("Linux", "the CPU time of other processes");
const runsWholeBenchmarks = runsLong(
  "the benchmarks of history and of interfaces",
  "they run whole benchmarks",
);

const childrenOf = (pid) => livingProcesses().filter(({ parent }) => parent === pid);
const isBroker = ({ pid }) => readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("broker.yaml");

it.runIf(isLinux)(
  "a benchmark stops when one of its servers dies, says why, and leaves nothing behind",
  async () => {
    const scratch = mkdtempSync(join(tmpdir(), "stratalog-bench-test-"));
    const args = ["bench", "callers", "--sides", "stratalog", "--callers", "4", "--seconds", "0.1"];
    const run = new RunningProgram(
      process.execPath,
      ["scripts/program.mjs", ...args, "--runs", "500", "--warm-seconds", "0"],
      { env: { TMPDIR: scratch } },
    );
    onTestFinished(() => {
      if (run.child.exitCode === null) killWithDescendants(run.child.pid);
      rmSync(scratch, { recursive: true, force: true });
    });
    await run.says('{"run":1,');
    const started = childrenOf(childrenOf(run.child.pid)[0].pid);

    process.kill(started.find(isBroker).pid, "SIGKILL");

    const { code, stderr } = await run.finished;
    expect(stderr).toMatch(
      /because Stratalog's broker \d was killed by SIGKILL. Its last lines:\n\{/,
    );
    expect(code).toBe(1);
    const pids = new Set(started.map(({ pid }) => pid));
    await expect.poll(() => livingProcesses().filter(({ pid }) => pids.has(pid))).toEqual([]);
    expect(readdirSync(scratch)).toEqual([]);
  },
);

it.runIf(isLinux && runsWholeBenchmarks)(
  "the benchmark of history replays a compressed log, and names its events",
  async () => {
    const args = "history --sides compressed --events 2000 --runs 1 --seconds 0 --warm-seconds 0";
    const run = new RunningProgram(
      process.execPath,
      ["scripts/program.mjs", "bench", ...args.split(" ")],
      { env: { TEST_HISTORIES: "" } },
    );
    onTestFinished(() => {
      if (run.child.exitCode === null) killWithDescendants(run.child.pid);
    });
    const { code, stdout, stderr } = await run.finished;
    expect(code, stderr).toBe(0);
    const eventBytes = /2,000 events of (\d+) bytes with their keys: generated/.exec(stdout)?.[1];
    const storedBytes = /Bytes stored for an event \| ([\d.]+)/.exec(stdout)?.[1];
    expect(Number(storedBytes)).toBeLessThan(Number(eventBytes) / 2);
    expect(stdout).toMatch(/Loopback as JSON, records\/s \| \d/);
  },
);

it.runIf(isLinux && runsWholeBenchmarks)(
  "the benchmark of interfaces has a figure for each job at both sizes",
  async () => {
    const args = ["scripts/program.mjs", "bench", "interfaces", "--events", "2000"];
    const run = new RunningProgram(process.execPath, [...args, "--rows", "SDK, replay|restore"]);
    onTestFinished(() => {
      if (run.child.exitCode === null) killWithDescendants(run.child.pid);
    });
    const { code, stdout, stderr } = await run.finished;
    expect(code, stderr).toBe(0);
    expect(stdout.match(/^\| \w+: .*?(?: \| [\d,.]+){2} \| /gm)).toHaveLength(4);
  },
);
