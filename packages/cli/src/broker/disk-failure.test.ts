import { CodedError } from "@stratalog/base";
import { expect, it } from "vitest";
import { diskFailure } from "./disk-failure.ts";

it.each([
  [new Error("dataSync /d/meta.json: EIO"), "the disk is failing"],
  [new Error("write /d/wal/1.wal: ENOSPC"), "free some space"],
  [
    new CodedError("DIRECTORY_UNUSABLE", "cannot open /d/kv", {
      cause: new Error("IO error: /d/kv/LOG: No space left on device"),
    }),
    "free some space",
  ],
])("says what to do about %s", (error, advice) => {
  const { code, message } = diskFailure(error) ?? {};
  expect(code).toBe("DIRECTORY_UNUSABLE");
  expect(message).toContain(error.message);
  expect(message).toContain(advice);
});

it("leaves other failures as they are", () => {
  expect(diskFailure(new CodedError("ADDRESS_IN_USE", "port 9105 is taken"))).toBeUndefined();
  expect(diskFailure("EIO")).toBeUndefined();
});
