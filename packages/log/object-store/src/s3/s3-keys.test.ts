import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { keysFrom, keysOfRole } from "./s3-keys.ts";

async function keysFile() {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-keys-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, "keys");
  const keys = keysFrom({ from: "file", path }, {});
  return { keys, read: (text: string) => writeFile(path, text).then(keys) };
}

it("reads a file of variables or one of Amazon's profiles, again after each change", async () => {
  const { keys, read } = await keysFile();
  await expect(keys()).rejects.toThrow("cannot be read (ENOENT)");
  expect(await read("export AWS_ACCESS_KEY_ID=a\r\nAWS_SECRET_ACCESS_KEY='b/+='\r\n")).toEqual({
    accessKeyId: "a",
    secretAccessKey: "b/+=",
  });
  const profile =
    "[default]\n# aws_access_key_id = old\naws_access_key_id = c\naws_secret_access_key = d\naws_session_token = e";
  expect(await read(profile)).toEqual({
    accessKeyId: "c",
    secretAccessKey: "d",
    sessionToken: "e",
  });
});

it.each([
  ["hidden:hidden", "must set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"],
  ["AWS_ACCESS_KEY_ID=hidden\nAWS_ACCESS_KEY_ID=hidden", "twice"],
  ["AWS_ACCESS_KEY_ID=hidden€\nAWS_SECRET_ACCESS_KEY=hidden", "that is not allowed in a key"],
])("refuses %j without quoting it", async (text, message) => {
  const failure = await (await keysFile()).read(text).catch((error: unknown) => error);
  expect(failure).toMatchObject({ trouble: "refused", message: expect.stringContaining(message) });
  expect(inspect(failure)).not.toContain("hidden");
});

// These stand in for Amazon's package, which would ask a metadata address.
it("says which package a role needs", async () => {
  const keys = keysOfRole(() => {
    throw new Error("not found");
  });
  await expect(keys()).rejects.toThrow("need the package @aws-sdk/credential-provider-node");
});

it("asks one provider for each request, retries its errors, and does not quote them", async () => {
  const keys = keysOfRole(() => ({
    defaultProvider: () => {
      const answers = [{ accessKeyId: "a", secretAccessKey: "b" }];
      return async () => answers.shift() ?? Promise.reject(new RangeError("hidden"));
    },
  }));
  expect(await keys()).toMatchObject({ accessKeyId: "a" });
  await expect(keys()).rejects.toThrow(
    /^AWS returned no keys \(RangeError\): check the role[ a-z]+\.$/,
  );
  await expect(keys()).rejects.toMatchObject({ isTransient: true });
});
