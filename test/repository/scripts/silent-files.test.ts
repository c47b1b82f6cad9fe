import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { livingProcesses } from "../../../scripts/process-tree.mjs";
import { runVitest } from "../../../scripts/tests/run-vitest.mjs";
import { silenceLimitMs, SilenceWatch } from "../../../scripts/tests/silence-watch.mjs";
import { root } from "../../../scripts/tools.mjs";

const MINUTE_MS = 60_000;
/** Long enough for a busy machine to load a file of a few lines. */
const SILENT_MS = 15_000;
const WITH_CHILDREN = `
  import { execSync, spawn } from "node:child_process";
  import { appendFileSync } from "node:fs";
  for (const detached of [false, true]) {
    appendFileSync(process.env.CHILDREN, spawn("sleep", ["280"], { detached }).pid + " ");
  }
  const orphan = execSync("sleep 280 >/dev/null 2>&1 & echo $!");
  appendFileSync(process.env.CHILDREN, Number(orphan) + " ");
  const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 280_000);`;
/** Vitest starts the largest files first, so `later` has to wait for a worker. */
const FILES = {
  blocked: `${WITH_CHILDREN} it("passes", () => {}); it("blocks", block);`,
  hook: `${WITH_CHILDREN} it("passes", () => {}); afterAll(block);`,
  loading: `${WITH_CHILDREN} await new Promise(() => {});`,
  patient: `it("waits", () => new Promise((go) => setTimeout(go, ${SILENT_MS + 2_000})), 200_000);`,
  later: `it("passes", () => {});`,
};

it("kills and names each silent file, ends its children, and runs the other files", async () => {
  const folder = mkdtempSync(join(tmpdir(), "stratalog-silent-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const test = { globals: true, setupFiles: [join(root, "test/kit/setup/steps.ts")] };
  writeFileSync(join(folder, "vitest.config.mjs"), `export default ${JSON.stringify({ test })};`);
  for (const [name, source] of Object.entries(FILES)) {
    writeFileSync(join(folder, `${name}.test.js`), source);
  }
  const CHILDREN = join(folder, "children");
  const failures: string[] = [];
  const run = await runVitest(["--root", folder], {
    env: { CHILDREN, TEST_SILENT_MS_MAX: String(SILENT_MS), VITEST_MAX_WORKERS: "4" },
    timeoutMs: 200_000,
    onFailure: ({ path = "", error }) => failures.push(`${basename(path)}: ${error}`),
    onProgress() {},
  });
  expect(failures.toSorted()).toEqual([
    expect.stringMatching(/^blocked.* got to the test "blocks".*\nIt was killed/),
    expect.stringMatching(/^hook.* got to the end of the test "passes".*\nIt was killed/),
    expect.stringMatching(/^loading.* got to its imports.*\nIt was killed/),
  ]);
  expect(run).toMatchObject({ passed: 2, failed: 3, files: { length: 5 } });
  const children = readFileSync(CHILDREN, "utf8").trim().split(" ").map(Number);
  expect(children).toHaveLength(9);
  await expect
    .poll(() => livingProcesses().filter(({ pid }) => children.includes(pid)))
    .toEqual([]);
});

it("watches a shared process for its present file only, from that file's last step", () => {
  const watch = new SilenceWatch(10);
  const step = (path: string) => ({ kind: "step", pid: process.pid, path, timeoutMs: 0 });
  watch.onEvent(step("a"), 0);
  watch.onEvent({ kind: "end", path: "a" }, 1);
  expect(watch.takeSilent(20)).toEqual([]);
  watch.onEvent(step("b"), 20);
  watch.onEvent(step("c"), 21);
  watch.onEvent(step("c"), 25);
  watch.onEvent({ kind: "end", path: "b" }, 26);
  expect(watch.takeSilent(35)).toEqual([]);
  expect(watch.takeSilent(36)).toMatchObject([{ path: "c" }]);
  expect(watch.takeSilent(37)).toEqual([]);
});

it.each([
  [undefined, 10],
  ["browser,s3,postgres,release", 10],
  ["docker,compose-plugin", 40],
])("with STRATALOG_REQUIRE=%s, a file may be silent for %i minutes", (needs, minutes) => {
  expect(silenceLimitMs({ STRATALOG_REQUIRE: needs })).toBe(minutes * MINUTE_MS);
});
