import { ManualTime } from "@stratalog/base/testing";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, test } from "vitest";
import { lifeSignName, SIGNS_PER_OBJECT } from "../core/life-sign.ts";
import { StoredLifeSign } from "./stored-life-sign.ts";

function site() {
  const [store, time] = [new MemoryObjectStore(), new ManualTime()];
  const open = () => new StoredLifeSign(store, "cluster", time);
  const writer = open();
  const sign = { brokerId: 1, incarnation: "a", changesWithinMs: 9_000, isContested: false };
  let number = 0;
  async function write(count) {
    for (let left = count; left > 0; left--) {
      await writer.read().catch(() => {});
      await writer.write({ ...sign, number: ++number });
      await time.advanceAsync(2_000);
    }
    return number;
  }
  return { store, open, write };
}

test("old and new readers see every sign, also if listings lack the newest object", async () => {
  const { store, open, write } = site();
  const list = store.list.bind(store);
  store.list = async (...call) => (await list(...call)).slice(0, -1);
  const reader = open();
  for (let count = 0; count < 4 * SIGNS_PER_OBJECT; count++) {
    const number = await write(1);
    expect([await reader.read(), await open().read()]).toMatchObject([{ number }, { number }]);
  }
});

test("a late write of a deleted object misleads no reader, and is deleted again", async () => {
  const { store, open, write } = site();
  const reader = open();
  await write(1);
  await reader.read();
  const [[name, bytes]] = store.objects;
  const number = await write(3 * SIGNS_PER_OBJECT);
  store.objects.set(name, bytes);
  expect(await reader.read()).toMatchObject({ number });
  await write(SIGNS_PER_OBJECT);
  expect(store.names()).toEqual([lifeSignName("cluster", 3), lifeSignName("cluster", 4)]);
});

test("signs go on while deletions hang, and after damage", async () => {
  const { store, open, write } = site();
  store.delete = () => new Promise(() => {});
  await write(3 * SIGNS_PER_OBJECT + 1);
  store.objects.set(store.names().at(-1), new Uint8Array(20));
  await expect(open().read()).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
  const number = await write(1);
  expect(await open().read()).toMatchObject({ number });
});
