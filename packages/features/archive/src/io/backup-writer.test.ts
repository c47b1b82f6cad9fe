import { SeededRandom, shape, silentLogger } from "@stratalog/base";
import { ManualTime, settle } from "@stratalog/base/testing";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, test } from "vitest";
import { expiredBackups } from "../core/backup-name.ts";
import { BackupWriter } from "./backup-writer.ts";
import { Bucket } from "./bucket.ts";
import { listBackups, readBackup, topFolders } from "./stored-backups.ts";

const HOUR_MS = 3_600_000;

async function setUp() {
  const store = new MemoryObjectStore();
  const time = new ManualTime();
  const machine = { clock: time, timers: time, random: new SeededRandom(1), logger: silentLogger };
  const options = { store, clusterId: "c", cacheBytes: 1, takenOverIds: () => [] };
  const bucket = new Bucket({ ...machine, ...options });
  await bucket.claim();
  const leader = (term: number) => {
    const writer = new BackupWriter<string>(bucket, "metadata", term);
    const step = async (state: string, confirm = () => Promise.resolve()) => {
      writer.step({ term, state, confirm, contentOf: (text) => ({ text }) }, 10_000);
      await settle();
    };
    return { writer, step };
  };
  const texts = async () => {
    const backups = await listBackups(store, "c", "metadata");
    const read = backups.map(({ name }) =>
      readBackup(store, name, shape.exact({ text: shape.text })),
    );
    return (await Promise.all(read)).map(({ text }) => text);
  };
  return { store, bucket, time, leader, texts };
}

test("a state is written once, and a change after the pause", async () => {
  const { time, leader, texts } = await setUp();
  const { step } = leader(1);
  for (const state of ["a", "b"]) await step(state);
  expect(await texts()).toEqual(["a"]);
  for (const state of ["b", "b"]) {
    time.advance(10_000);
    await step(state);
  }
  expect(await texts()).toEqual(["a", "b"]);
});

test("a deposed leader writes nothing, and its late upload does not count as the newest", async () => {
  const { store, time, leader, texts } = await setUp();
  const deposed = leader(1);
  time.advance(1_000);
  await deposed.step("old");
  const late = [...store.objects].filter(([name]) => name.includes("backup"));
  for (const [name] of late) store.objects.delete(name);
  await leader(2).step("new");
  for (const [name, bytes] of late) store.objects.set(name, bytes);
  time.advance(60_000);
  await deposed.step("stale", () => Promise.reject(new Error("not the leader")));
  expect(await texts()).toEqual(["old", "new"]);
  expect(deposed.writer.task.trouble).toBe("not the leader");
});

test("a leader from an older copy of the disks goes on behind the newest backup", async () => {
  const { leader, texts } = await setUp();
  await leader(7).step("lost future");
  await leader(2).step("present");
  expect(await texts()).toEqual(["lost future", "present"]);
});

test("what held in the last day or at a midnight of the last week is kept, however old", () => {
  const keptHours = (hours: readonly number[], nowHour: number) => {
    const backups = hours.map((hour) => ({
      name: "",
      number: 0,
      term: 0,
      takenMs: hour * HOUR_MS,
    }));
    const expired = expiredBackups(backups, nowHour * HOUR_MS);
    return backups.filter((one) => !expired.includes(one)).map((one) => one.takenMs / HOUR_MS);
  };
  expect(keptHours([1, 2, 700, 701, 702, 730, 735, 740, 750], 760)).toEqual([
    2, 702, 735, 740, 750,
  ]);
  expect(keptHours([1, 2], 9_000)).toEqual([2]);
});

test("the folders of a store are found beside anything else in it", async () => {
  const { store } = await setUp();
  for (const name of ["a.txt", "b/1", "b/zzzzz/1", "b/zzzzz/2", "c/x/y"]) await store.put(name, []);
  const folders: string[] = [];
  for await (const folder of topFolders(store)) folders.push(folder);
  expect(folders).toEqual(["b", "c"]);
});

test("a restored cluster claims only the store that has its former id", async () => {
  const { store, bucket } = await setUp();
  store.objects.clear();
  await expect(bucket.claim("former")).rejects.toThrow("lacks the object former/id");
  expect(store.names()).toEqual([]);
  await store.put("former/id", [Buffer.from("former")]);
  await bucket.claim("former");
  expect(store.names()).toEqual(["c/id", "former/id"]);
});

test("a store that does not list what was just written is not claimed", async () => {
  const { store, bucket } = await setUp();
  store.list = () => Promise.resolve([]);
  await expect(bucket.claim()).rejects.toThrow("does not list the object c/id");
  store.list = () => Promise.reject(new Error("NoSuchKey"));
  await expect(bucket.claim()).rejects.toThrow("NoSuchKey");
});
