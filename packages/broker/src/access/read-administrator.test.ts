import { expect, it } from "vitest";
import { loadBrokerConfig } from "../config/load-broker-config.ts";
import { readAdministrator } from "./read-administrator.ts";

async function read(content: string, ...more: string[]) {
  const flags = ["node.id=1", "data.dir=d", "access.admin.password.file=p", ...more];
  return readAdministrator({ readTextFile: () => content }, loadBrokerConfig({ flags }));
}

it("makes an administrator of a password, which it does not keep", async () => {
  const administrator = await read("a secret\r\n");
  expect(administrator).toMatchObject({ name: "admin", mode: "enforce", recover: false });
  expect(administrator?.verifiers).toHaveLength(2);
  expect(JSON.stringify(administrator)).not.toContain("secret");
  expect(await read("a secret", "access.admin.name=ops")).toMatchObject({ name: "ops" });
});

it.each([
  ["\n", [], /p is empty$/],
  ["secret\nmore", [], /p has more than one line$/],
  ["secret\uFFFD", [], /p is not UTF-8/],
  ["p\0w\0\n\0", [], /p is not UTF-8/],
  ["secret", ["access.admin.name=anonymous"], /^access.admin.name: /],
  ["secret", ["access.admin.file=f"], /set either/],
])("refuses %j with %j", async (content, flags, reason) => {
  await expect(read(content, ...flags)).rejects.toThrow(reason);
});

it("refuses a name without a password", () => {
  const flags = ["node.id=1", "data.dir=d", "access.admin.name=ops"];
  expect(() => loadBrokerConfig({ flags })).toThrow("needs access.admin.password.file");
});
