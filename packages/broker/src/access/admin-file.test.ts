import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { verifiersOf } from "@stratalog/access/scram-client";
import { expect, it, onTestFinished } from "vitest";
import { loadBrokerConfig } from "../config/load-broker-config.ts";
import { readTextFile } from "../node/text-file.ts";
import { readAdminFile } from "./admin-file.ts";

const verifiers = await verifiersOf("a password");
const ADM = { name: "adm", verifiers };

async function read(content: string | Buffer | undefined) {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-admin-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, "admin.json");
  if (content !== undefined) await writeFile(path, content);
  const flags = ["node.id=1", "data.dir=d", `access.admin.file=${path}`];
  return readAdminFile({ readTextFile }, loadBrokerConfig({ flags }));
}

it.each(["utf8", "utf16le"] as const)("is read as Windows saves it, in %s", async (encoding) => {
  const text = `\uFEFF${JSON.stringify(ADM, undefined, 2)}\n`.replaceAll("\n", "\r\n");
  expect(await read(Buffer.from(text, encoding))).toEqual({
    ...ADM,
    setting: "access.admin.file",
    mode: "enforce",
    recover: false,
  });
});

it.each([
  [{ mode: "open" }, "one of report, enforce"],
  [{ recovery: true }, "no such field"],
  [{ name: "anonymous" }, "cannot have a password"],
  [{ verifiers: [] }, "no verifier"],
  [{ verifiers: [...verifiers, ...verifiers] }, "two verifiers"],
  [{ verifiers: [{ ...verifiers[0], storedKey: "cut" }] }, "have 32 bytes"],
])("is refused with the reason (%#)", async (fields, reason) => {
  const message = expect.stringContaining(reason);
  await expect(read(JSON.stringify({ ...ADM, ...fields }))).rejects.toMatchObject({
    code: "INVALID_CONFIG",
    message,
  });
});

it("must exist, and is not quoted when it holds a password", async () => {
  await expect(read(undefined)).rejects.toThrow("cannot read access.admin.file");
  await expect(read("secret")).rejects.toThrow(/prints: not JSON$/);
});
