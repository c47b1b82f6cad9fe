// The store as brokers and commands open it, against an S3 server that fails or is shared.
import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import type { ObjectStore } from "@stratalog/object-store";
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { FakeS3, S3_FAULTS } from "../../../kit/faults/fake-s3.ts";
import { configuredStore } from "../../../kit/outside/configured-store.ts";

let s3: FakeS3;
let store: ObjectStore;
beforeAll(async () => {
  s3 = await FakeS3.start();
  store = configuredStore(s3.settings(""));
});
afterEach(() => {
  s3.failOneIn(Infinity);
  s3.objects.clear();
  s3.requiredHeaders = {};
  s3.requestCount = s3.failureCount = 0;
});
afterAll(() => Promise.all([store.close(), s3.stop()]));

it.each(S3_FAULTS)("every call gets past the fault: %s", async (fault) => {
  s3.failOneIn(2, [fault]);
  await store.list("");
  await store.put("a", [encodeUtf8("0123")]);
  expect(decodeUtf8((await store.get("a"))!)).toBe("0123");
  expect(decodeUtf8((await store.get("a", { start: 1, length: 2 }))!)).toBe("12");
  expect(await store.list("")).toEqual([{ name: "a", sizeBytes: 4 }]);
  await store.delete("a");
  expect([s3.objects.size, s3.failureCount]).toEqual([0, 5]);
});

it("meets a bucket policy that demands a KMS key, or names the setting", async () => {
  const key = "arn:aws:kms:eu-west-1:111122223333:key/1234";
  s3.requiredHeaders = {
    "x-amz-server-side-encryption": "aws:kms",
    "x-amz-server-side-encryption-aws-kms-key-id": key,
  };
  await expect(store.put("a", [])).rejects.toThrow("remote.storage.encryption");
  const encrypting = configuredStore({
    ...s3.settings(""),
    "remote.storage.encryption": "aws:kms",
    "remote.storage.kms.key.id": key,
  });
  await encrypting.put("a", []);
  await encrypting.close();
  expect(s3.objects.size).toBe(1);
});

it("returns an object that looks like an error", async () => {
  const text = "<Error><Code>InternalError</Code></Error>";
  await store.put("a", [encodeUtf8(text)]);
  expect(decodeUtf8((await store.get("a"))!)).toBe(text);
});

it.each([
  ["events/day=N/part", 2],
  ["events/N (copy)", 4],
  ["events/äN", 4],
])("lists past 2,500 foreign objects named %s in %i requests", async (pattern, requestCount) => {
  for (let n = 0; n < 2500; n++) s3.objects.set(pattern.replace("N", `${n}`), Buffer.alloc(0));
  for (const name of ["f/1", "f/2"]) s3.objects.set(name, Buffer.alloc(0));
  expect(await store.list("", { limit: 1 })).toEqual([{ name: "f/1", sizeBytes: 0 }]);
  expect(s3.requestCount).toBe(requestCount);
});

it("causes no warning of a leak when many calls share a signal", async () => {
  const warn = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warn.mockRestore());
  const { signal } = new AbortController();
  await Promise.all(Array.from({ length: 20 }, () => store.list("", {}, signal)));
  expect(warn).not.toHaveBeenCalled();
});
