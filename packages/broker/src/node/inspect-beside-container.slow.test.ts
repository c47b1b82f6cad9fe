// A broker in another container: its processes, and so who has a lock, cannot be seen from here.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { inspectDataDirectory } from "./inspect-data-directory.ts";

vi.mock("node:fs/promises", async (importOriginal) => {
  const original = await importOriginal<typeof import("node:fs/promises")>();
  const readFile = (path: string, encoding: "utf8"): Promise<string> =>
    path === "/proc/locks" ? Promise.resolve("") : original.readFile(path, encoding);
  return { ...original, readFile };
});

const HOLDER = `
  import { Level } from "level";
  await new Level(process.argv[1]).open();
  console.log("open");
  setInterval(() => {}, 1000);
`;

it("refuses a directory that a broker in another container has open", async () => {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-inspect-"));
  const args = ["--input-type=module", "--eval", HOLDER, join(directory, "kv")];
  const holder = spawn(process.execPath, args, { cwd: import.meta.dirname });
  try {
    await once(holder.stdout, "data");
    await expect(inspectDataDirectory(directory)).rejects.toMatchObject({
      code: "DIRECTORY_IN_USE",
      message: `${directory} is in use: stop its broker first`,
    });
  } finally {
    holder.kill("SIGKILL");
    await once(holder, "exit");
    await rm(directory, { recursive: true });
  }
});
