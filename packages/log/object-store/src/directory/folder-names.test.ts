import { mkdirSync, writeFileSync } from "node:fs";
import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ManualTime, testRandom } from "@stratalog/base/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { DirectoryObjectStore } from "./directory-object-store.ts";

vi.mock("node:fs/promises", async (original) => {
  const real = await original<typeof import("node:fs/promises")>();
  return { ...real, readdir: vi.fn(real.readdir), stat: vi.fn(real.stat) };
});

const NAMES = Array.from({ length: 1_000 }, (_, at) => `p/${String(at).padStart(4, "0")}`);

/** A store with one large folder. `stamp` stands in for the times of that folder. */
async function setUp() {
  const root = await mkdtemp(join(tmpdir(), "stratalog-objects-"));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  const create = (name: string): void => writeFileSync(join(root, name), "");
  mkdirSync(join(root, "p"));
  for (const name of NAMES) create(name);
  const real = await vi.importActual<typeof import("node:fs/promises")>("node:fs/promises");
  const stamp = { mtimeNs: 1n };
  vi.mocked(stat).mockImplementation((async (path: string, options?: { bigint: true }) =>
    options === undefined ? real.stat(path) : { ...stamp }) as typeof stat);
  const time = new ManualTime();
  const store = new DirectoryObjectStore(
    { kind: "directory", url: "file:///store", path: root },
    { clock: time, timers: time, random: testRandom },
  );
  const page = async (after: string, limit = 2) =>
    (await store.list("p/", { after, limit })).map(({ name }) => name);
  await page("");
  /** Lets the stamp grow old, so that the next reading is kept. */
  const settle = () => time.advanceAsync(2_000).then(() => page(""));
  return { create, stamp, time, page, settle };
}

it("reads an unchanged folder for the end of a listing, and not for each page", async () => {
  const { page, settle } = await setUp();
  await settle();
  vi.mocked(readdir).mockClear();
  const listed: string[] = [];
  for (let count = 0; count < 16; count++) listed.push(...(await page(listed.at(-1) ?? "", 64)));
  expect(listed).toEqual(NAMES);
  expect(readdir).toHaveBeenCalledTimes(1);
});

it("lists an object that another broker has added, also within one step of the times", async () => {
  const { create, stamp, page, settle } = await setUp();
  create("p/0000a");
  expect(await page("p/0000")).toEqual(["p/0000a", "p/0001"]);
  await settle();
  create("p/0000b");
  stamp.mtimeNs++;
  expect(await page("p/0000")).toEqual(["p/0000a", "p/0000b"]);
});

it("finds the newest objects at once and others within a minute, if folders have no times", async () => {
  const { create, time, page, settle } = await setUp();
  await settle();
  create("p/1000");
  expect(await page("p/0998")).toEqual(["p/0999", "p/1000"]);
  create("p/0000a");
  await time.advanceAsync(61_000);
  expect(await page("p/0000")).toEqual(["p/0000a", "p/0001"]);
});
