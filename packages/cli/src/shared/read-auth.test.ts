import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { byteRate } from "./option-parsers.ts";
import { readAuth } from "./read-auth.ts";
import { readSecret } from "./secret-input.ts";

const folder = mkdtempSync(join(tmpdir(), "stratalog-auth-"));
afterAll(() => rmSync(folder, { recursive: true }));

function saved(text: string, encoding: BufferEncoding = "utf8"): string {
  const path = join(folder, "secret");
  writeFileSync(path, text, encoding);
  return path;
}

it.each<[string, BufferEncoding]>([
  [" pä ", "utf8"],
  ["\uFEFF pä \r\n\r\n", "utf8"],
  ["\uFEFF pä \r\n", "utf16le"],
])("a secret saved as %j in %s keeps its spaces and nothing else", async (text, encoding) => {
  expect(await readSecret(saved(text, encoding), "--flag")).toBe(" pä ");
});

it("an unusable file is refused without its path or content", async () => {
  await expect(readSecret(saved("\n"), "--flag")).rejects.toThrow(
    /^the file given to --flag is empty$/,
  );
  await expect(readSecret(saved("a\nb"), "--flag")).rejects.toThrow("more than one line");
  await expect(readSecret(saved("päss", "latin1"), "--flag")).rejects.toThrow("not UTF-8");
  await expect(readSecret(saved("pass", "utf16le"), "--flag")).rejects.toThrow("not UTF-8");
  await expect(readSecret(join(folder, "s3cret"), "--flag")).rejects.toThrow(
    /^the file given to --flag does not exist$/,
  );
});

it("flags go before the environment, and that before the profile", async () => {
  const profile = { user: "adm", passwordFile: saved("of adm") };
  const token = { STRATALOG_TOKEN: "t" };
  const shop = { STRATALOG_USER: "shop", STRATALOG_PASSWORD: "of shop" };
  expect(await readAuth({}, { STRATALOG_TOKEN: "" }, {})).toBeUndefined();
  expect(await readAuth({}, token, profile)).toEqual({ token: "t", insecure: false });
  expect(await readAuth({}, shop, profile)).toMatchObject({ user: "shop", password: "of shop" });
  for (const environment of [token, shop]) {
    expect(await readAuth({ user: "adm" }, environment, profile)).toMatchObject({
      password: "of adm",
    });
  }
  await expect(readAuth({}, { ...token, ...shop }, {})).rejects.toThrow("not with both");
  await expect(readAuth({ passwordFile: "f" }, {}, {})).rejects.toThrow("needs --user");
});

it("a rate is in bytes, with decimal or binary units", () => {
  expect(["10MB/s", "1.5 KiB", "2k", "7"].map(byteRate)).toEqual([10_000_000, 1_536, 2_000, 7]);
  for (const wrong of ["0", "10Mb/s", "10Mbit/s", "1MB/min", "-1"])
    expect(() => byteRate(wrong)).toThrow();
});
