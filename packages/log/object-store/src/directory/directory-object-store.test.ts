// What only a directory has. test/features/archive/object-store has the contract.
import { existsSync } from "node:fs";
import { mkdtemp, readdir, rm, stat, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineTime, randomUuid } from "@stratalog/base";
import { runsOn, testRandom } from "@stratalog/base/testing";
import { expect, it, onTestFinished } from "vitest";
import { UNFINISHED_PREFIX } from "../ports/object-store.ts";
import { DirectoryObjectStore } from "./directory-object-store.ts";
import { temporaryName } from "./object-files.ts";

async function setUp() {
  const root = await mkdtemp(join(tmpdir(), "stratalog-objects-"));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  const address = { kind: "directory", url: "file:///store", path: root } as const;
  const open = () => new DirectoryObjectStore(address, { ...machineTime, random: testRandom });
  return { root, store: open(), open };
}

it("lists no temporary file, and removes only old ones", async () => {
  const { root, store } = await setUp();
  const [old = "", fresh = ""] = [1, 2].map(() => temporaryName(randomUuid(testRandom)));
  for (const name of [old, fresh, "id"]) await writeFile(join(root, name), "");
  for (const name of [old, "id"]) await utimes(join(root, name), 1, 1);
  expect(await store.list("")).toEqual([{ name: "id", sizeBytes: 0 }]);
  await store.put("a", []);
  expect((await readdir(root)).toSorted()).toEqual(["a", "id", fresh]);
});

it("lists what a crashed writer has left, and removes it after the write's deadline", async () => {
  const { root, store } = await setUp();
  const name = temporaryName(randomUuid(testRandom));
  const date = (seconds: number) => utimes(join(root, name), 1, Date.now() / 1_000 + seconds);
  await writeFile(join(root, name), "secret");
  await date(600);
  expect(await store.list(UNFINISHED_PREFIX)).toMatchObject([{ name }]);
  await date(-31);
  expect([await store.list(UNFINISHED_PREFIX), await readdir(root)]).toEqual([[], []]);
});

it("leaves nothing of a failed write, and no empty folder", async () => {
  const { root, store } = await setUp();
  await store.put("a/b/c", []);
  await expect(store.put("a/b/c/d", [])).rejects.toMatchObject({ trouble: "other" });
  await store.delete("a/b/c");
  expect(await readdir(root)).toEqual([]);
});

it.runIf(runsOn("POSIX", "file permissions"))("keeps objects from other users", async () => {
  const { root, store } = await setUp();
  await store.put("a/b", []);
  for (const name of ["a", "a/b"]) expect((await stat(join(root, name))).mode & 0o077).toBe(0);
});

it("does not make its root again", async () => {
  const { root, store } = await setUp();
  await store.put("a/b", []);
  await rm(root, { recursive: true });
  await expect(store.put("a/b", [])).rejects.toMatchObject({ trouble: "no-bucket" });
  expect(existsSync(root)).toBe(false);
});

it("sorts a folder as S3 sorts the names in it", async () => {
  const { store } = await setUp();
  const names = ["a-b", "a.b/c", "a/b", "a0"];
  for (const name of names) await store.put(name, []);
  expect((await store.list("")).map(({ name }) => name)).toEqual(names);
  expect((await store.list("", { after: "a.z" })).map(({ name }) => name)).toEqual(["a/b", "a0"]);
  expect(await store.list("../")).toEqual([]);
});

it("writes into folders that another broker keeps emptying", async () => {
  const { root, open } = await setUp();
  const churn = async (name: string): Promise<void> => {
    const store = open();
    for (let round = 0; round < 40; round++) {
      await store.put(name, []);
      expect(await store.get(name)).toHaveLength(0);
      await store.delete(name);
    }
  };
  await Promise.all([churn("a/b/1"), churn("a/b/2")]);
  expect(await readdir(root)).toEqual([]);
});
