import { constants } from "node:fs";
import {
  chmod,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  rm,
  stat,
  symlink,
  writeFile,
} from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runsOn } from "@stratalog/base/testing";
import { expect, onTestFinished, test } from "vitest";
import { NodeFileSystem } from "./node-file-system.ts";
import { POOL_READS, POOL_THREAD_COUNT } from "./node-file-system/thread-pool.ts";

test.runIf(runsOn("Linux", "/proc"))(
  "a directory that the system will not make is refused, not tried for ever",
  async () => {
    const making = new NodeFileSystem().makeDirectory("/proc/strata/data");
    await expect(making).rejects.toMatchObject({ code: "ENOENT", operation: "makeDirectory" });
  },
);

test("two directories on one disk have the same disk id", async () => {
  const directory = await mkdtemp(join(tmpdir(), "disk-id-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const id = await new NodeFileSystem().diskId(tmpdir());
  expect(await new NodeFileSystem().diskId(directory)).toBe(id);
});

/** With "exclusive" the file must not exist, and the link does. */
const LINK_REFUSED = /^open .*: (?:ELOOP: too many symbolic links|EEXIST)/;

async function scratch(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-files-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

async function modeOf(path: string): Promise<number> {
  return (await stat(path)).mode & 0o777;
}

/** The flags of each descriptor that this process has of a file. */
async function openFlags(path: string): Promise<readonly number[]> {
  const found: number[] = [];
  for (const fd of await readdir("/proc/self/fd")) {
    // The descriptor of the listing itself is closed already.
    if ((await readlink(`/proc/self/fd/${fd}`).catch(() => "")) !== path) continue;
    const flags = /^flags:\s+([0-7]+)$/m.exec(await readFile(`/proc/self/fdinfo/${fd}`, "utf8"));
    found.push(Number.parseInt(flags?.[1] ?? "", 8));
  }
  return found;
}

function poolCallCount(): number {
  return process.getActiveResourcesInfo().filter((name) => name.startsWith("FSReq")).length;
}

test.each(["read", "readUncached"] as const)(
  "calls of %s leave two threads of the pool free, for all brokers of a process together",
  async (method) => {
    const path = `${await scratch()}/file`;
    await writeFile(path, "abc");
    const { threadCount } = new NodeFileSystem();
    const files = await Promise.all(
      Array.from({ length: threadCount }, () => new NodeFileSystem().open(path, "read")),
    );
    const countBefore = poolCallCount();
    const reads = files.map((file) => file[method](new Uint8Array(3), 0));
    const startedCount = poolCallCount() - countBefore;
    expect(await Promise.all(reads)).toEqual(files.map(() => 3));
    await Promise.all(files.map((file) => file.close()));
    expect(startedCount).toBe(Math.max(1, threadCount - 2));
  },
);

test("an append overtakes the reads that wait for a thread", async () => {
  const path = `${await scratch()}/file`;
  await writeFile(path, "abc");
  const file = await new NodeFileSystem().open(path, "write");
  const stalled: (() => void)[] = [];
  const holders = Array.from({ length: Math.max(1, POOL_THREAD_COUNT - 2) }, () =>
    POOL_READS.run(() => new Promise<void>((resolve) => stalled.push(resolve))),
  );
  const bytes = Buffer.alloc(4);
  const reading = file.read(bytes, 0);
  await file.appendUncached([Buffer.from("d")], 3);
  const closing = file.close();
  for (const resume of stalled) resume();
  await Promise.all([...holders, reading, closing]);
  expect(bytes.toString()).toBe("abcd");
});

test.runIf(runsOn("POSIX", "file permissions"))("what it makes is its user's alone", async () => {
  const fileSystem = new NodeFileSystem();
  const directory = await scratch();
  await fileSystem.makeDirectory(`${directory}/parent/child`);
  expect(await modeOf(`${directory}/parent`)).toBe(0o700);
  expect(await modeOf(`${directory}/parent/child`)).toBe(0o700);
  for (const mode of ["create", "exclusive"] as const) {
    const path = `${directory}/${mode}`;
    await (await fileSystem.open(path, mode)).close();
    expect([mode, await modeOf(path)]).toEqual([mode, 0o600]);
  }
});

test.runIf(runsOn("Linux", "O_DSYNC"))("synced writes are the kernel's business", async () => {
  const fileSystem = new NodeFileSystem();
  const path = `${await scratch()}/file`;
  for (const writes of ["cached", "synced"] as const) {
    const handle = await fileSystem.open(path, "create", writes);
    // This opens a second descriptor where the file system allows O_DIRECT.
    await handle.appendUncached([Uint8Array.of(1)], 0);
    const syncs = (await openFlags(path)).map((flags) => (flags & constants.O_DSYNC) !== 0);
    expect(new Set(syncs)).toEqual(new Set([writes === "synced"]));
    await handle.close();
  }
});

test.runIf(runsOn("POSIX", "file permissions"))(
  "what is there already keeps its mode",
  async () => {
    const fileSystem = new NodeFileSystem();
    const directory = await scratch();
    await mkdir(`${directory}/wide`);
    await chmod(`${directory}/wide`, 0o755);
    await fileSystem.makeDirectory(`${directory}/wide`);
    expect(await modeOf(`${directory}/wide`)).toBe(0o755);
    await writeFile(`${directory}/file`, "kept");
    await chmod(`${directory}/file`, 0o644);
    await (await fileSystem.open(`${directory}/file`, "create")).close();
    expect(await modeOf(`${directory}/file`)).toBe(0o644);
    expect(await readFile(`${directory}/file`, "utf8")).toBe("kept");
  },
);

test.runIf(runsOn("POSIX", "symbolic links"))(
  "a link in the place of a file is refused, of a directory not",
  async () => {
    const fileSystem = new NodeFileSystem();
    const directory = await scratch();
    await writeFile(`${directory}/other`, "somebody else's");
    await symlink(`${directory}/other`, `${directory}/link`);
    await symlink(`${directory}/missing`, `${directory}/dangling`);
    for (const mode of ["read", "write", "create", "exclusive"] as const) {
      await expect(fileSystem.open(`${directory}/link`, mode)).rejects.toThrow(LINK_REFUSED);
      await expect(fileSystem.open(`${directory}/dangling`, mode)).rejects.toThrow(LINK_REFUSED);
    }

    expect(await fileSystem.exists(`${directory}/missing`)).toBe(false);
    expect(await readFile(`${directory}/other`, "utf8")).toBe("somebody else's");
    await mkdir(`${directory}/real`);
    await symlink(`${directory}/real`, `${directory}/way`);
    await fileSystem.makeDirectory(`${directory}/way`);
    await (await fileSystem.open(`${directory}/way/file`, "exclusive")).close();
    expect(await readFile(`${directory}/real/file`, "utf8")).toBe("");
  },
);

test("a read may be as large as a file of the write-ahead log can be", async () => {
  const path = `${await scratch()}/file`;
  await writeFile(path, "whole");
  const handle = await new NodeFileSystem().open(path, "read");
  for (const gibibytes of [2, 4]) {
    // The system does not allocate memory that is never touched.
    const target = Buffer.allocUnsafeSlow(gibibytes * 1024 ** 3);
    expect(await handle.read(target, 0)).toBe(5);
  }
  await handle.close();
});
