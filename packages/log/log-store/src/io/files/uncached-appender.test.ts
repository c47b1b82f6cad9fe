import { expect, test, vi } from "vitest";
import { FileSystemError, type FileSystemErrorCode } from "../../ports/file-system.ts";
import { AlignedMemory } from "./aligned-memory.ts";
import { UncachedAppender } from "./uncached-appender.ts";

const MEMORY_BYTES = 256 * 1024;
const PARTS = [Uint8Array.of(1, 2, 3)];

/** An appender whose first open or write fails. */
function failingOnce(operation: "open" | "write", code: FileSystemErrorCode): UncachedAppender {
  const write = vi.fn<() => Promise<void>>().mockResolvedValue();
  const direct = { write, close: () => Promise.resolve() };
  const open = vi.fn<() => Promise<typeof direct>>().mockResolvedValue(direct);
  ({ open, write })[operation].mockRejectedValueOnce(new FileSystemError(code, operation, "/a"));
  const cached = { read: () => Promise.resolve(0) };
  return new UncachedAppender({
    memory: new AlignedMemory(MEMORY_BYTES),
    cached,
    openDirect: open,
  });
}

test.each([
  ["open", "EINVAL", false],
  ["write", "EINVAL", false],
  ["open", "EMFILE", true],
] as const)(
  "leaves an append to the page cache when %s fails with %s",
  async (operation, code, triesAgain) => {
    const appender = failingOnce(operation, code);
    expect(await appender.append(PARTS, 0)).toBe(false);
    expect(await appender.append(PARTS, 0)).toBe(triesAgain);
  },
);

test("reports a full disk, keeps its memory, and declines what exceeds that", async () => {
  const appender = failingOnce("write", "ENOSPC");
  await expect(appender.append(PARTS, 0)).rejects.toMatchObject({ code: "ENOSPC" });
  expect(await appender.append(PARTS, 0)).toBe(true);
  expect(await appender.append([new Uint8Array(MEMORY_BYTES)], 3)).toBe(false);
});
