import { expect, it } from "vitest";
import { StaticFiles } from "./static-files.ts";

it("reads a file once for simultaneous requests, and again after a failure", async () => {
  let readCount = 0;
  const files = new StaticFiles(async () => {
    if (++readCount === 1) throw new Error("too many open files");
    return new Uint8Array(1);
  });
  await expect(files.answer("/", {})).rejects.toThrow("too many open files");
  await Promise.all([files.answer("/", {}), files.answer("/", {})]);
  expect(readCount).toBe(2);
});
