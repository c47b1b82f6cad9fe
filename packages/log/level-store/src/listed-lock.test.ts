import { stat } from "node:fs/promises";
import { expect, it, vi } from "vitest";
import { hasListedLock } from "./listed-lock.ts";

const proc = vi.hoisted(() => new Map<string, string>());

vi.mock("node:fs/promises", async (importOriginal) => ({
  ...(await importOriginal<typeof import("node:fs/promises")>()),
  readFile: (path: string) => Promise.resolve(proc.get(path.replace(/\/\d+$/, ""))),
}));

it.each([
  ["is another file's on another device", "fe:01", 31, false],
  ["counts on the device of the mount, whatever `stat` reports", "00:12c", 31, true],
  ["counts when the mount is unknown", "fe:01", 99, true],
])("a lock with the file's inode %s", async (_, device, mountId, isLocked) => {
  const { ino } = await stat(import.meta.filename, { bigint: true });
  proc.set("/proc/locks", `1: POSIX  ADVISORY  WRITE 7 ${device}:${ino} 0 EOF\n`);
  proc.set("/proc/self/fdinfo", `pos:\t0\nmnt_id:\t${mountId}\n`);
  proc.set("/proc/self/mountinfo", "32 31 254:1 / /other rw - ext4\n31 1 0:300 / / rw - overlay\n");
  expect(await hasListedLock(import.meta.filename)).toBe(isLocked);
});
