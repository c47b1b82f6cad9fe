import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { type ClusterRun, DevDirectory } from "./dev-directory.ts";
import { claimDirectory } from "./run-claim.ts";

/** Above the process ids of every system. */
const DEAD_PID = 2 ** 30;
const STALE: ClusterRun = { version: 1, supervisorPid: DEAD_PID, brokers: [] };
/** Process 1 always exists, and no id is lower. */
const RIVAL: ClusterRun = { ...STALE, supervisorPid: 1 };

let directory: DevDirectory;

beforeEach(async () => {
  directory = new DevDirectory(await mkdtemp(join(tmpdir(), "stratalog-claim-")));
  await directory.writeRun(STALE);
});

afterEach(() => rm(directory.path, { recursive: true }));

it.each([
  ["a stale", STALE],
  ["no", undefined],
])(
  "a start that has read %s run file leaves the one that another has made since",
  async (_, read) => {
    await directory.writeRun(RIVAL);
    vi.spyOn(directory, "readRun").mockResolvedValueOnce(read);
    await expect(claimDirectory(directory)).rejects.toMatchObject({ code: "DIRECTORY_IN_USE" });
    expect(await directory.readRun()).toEqual(RIVAL);
  },
);

it("a start gives way to one that is removing the stale run file", async () => {
  await writeFile(directory.takeoverPath(RIVAL.supervisorPid), "");
  await expect(claimDirectory(directory)).rejects.toMatchObject({ code: "DIRECTORY_IN_USE" });
  expect((await readdir(directory.path)).toSorted()).toEqual(["run.json", "takeover-1"]);
});

it("a start that died during its takeover does not block the directory", async () => {
  await writeFile(directory.takeoverPath(DEAD_PID), "");
  await claimDirectory(directory);
  expect(await directory.readRun()).toMatchObject({ supervisorPid: process.pid });
});
