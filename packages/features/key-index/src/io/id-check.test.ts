import { encodeUtf8 } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { IndexHarness } from "../testing/index-harness.ts";

const settings = { idWindowMs: 60_000 };
const CHECKED = { checksIds: true };

/** Records such as "ann:1", in which an empty key stands for none. */
const records = (text: string) =>
  text.split(" ").map((record) => {
    const [key, id] = record.split(":");
    return { id, ...(key && { key }) };
  });

/** The base offset, the originals by the places of their repeats, or the code of another refusal. */
function shown(outcome) {
  if (typeof outcome === "number") return outcome;
  return outcome.offsets ? Object.fromEntries(outcome.offsets) : outcome.code;
}

const append = async (index: IndexHarness, text: string, request = {}) =>
  shown(await index.append(records(text), { ...CHECKED, ...request }));

/** An index at feature level 10, and a function that raises the level. */
async function beforeUpgrade() {
  let isRaised = false;
  const index = await IndexHarness.open({ settings, hasKeyedIds: () => isRaised });
  const raise = async () => {
    isRaised = true;
    index.keys.maintain();
    await index.settle();
  };
  return { index, raise };
}

describe("a message id", () => {
  it.each(["on", "off"])("counts under its key, with the key index %s", async (keys) => {
    const index = await IndexHarness.open({ settings: { ...settings, keys } });
    expect(await append(index, "ann:1 bob:1 :1 1:ann")).toBe(0);
    expect(await append(index, "cy:1 bob:1 :1 ann:ann")).toEqual({ 1: 1, 2: 2 });
    expect(await append(index, "cy:1 cy:1")).toBe("MESSAGE_ID_CONFLICT");
  });

  it("that thousands of keys share is checked without reading their records", async () => {
    const index = await IndexHarness.open({ settings, tableRows: 1_000 });
    await append(index, Array.from({ length: 5_000 }, (_, at) => `k${at}:1`).join(" "));
    index.partition.log.readRecords = () => Promise.reject(new Error("a record was read"));
    expect(await append(index, "new:1 k7:1")).toEqual({ 1: 7 });
  });

  it("of a copy counts under the copy's key", async () => {
    const index = await IndexHarness.open({ settings });
    await index.append(records("ann:1 ann:1"));
    expect(await append(index, "bob:1 ann:1")).toEqual({ 1: 0 });
  });

  it("counts under every key of its scope", async () => {
    const index = await IndexHarness.open({ settings });
    await append(index, "bob:1");
    const scope = (...keys) => ({ idScopes: [{ recordIndexes: [1], keys: keys.map(encodeUtf8) }] });
    expect(await append(index, "cy:1 ann:1", scope("ann", "bob"))).toEqual({ 1: 0 });
    expect(await append(index, "cy:1 ann:1", scope("ann", "di"))).toBe(1);
  });
});

describe("an id from feature level 10", () => {
  it("is refused under another key until the level rises, even if its original is only proposed", async () => {
    const { index, raise } = await beforeUpgrade();
    void index.send(records("ann:1 :2"), CHECKED);
    const refusal = await index.append(records("bob:1 :2"), CHECKED);
    expect([shown(refusal), [...refusal.ofOtherKeys]]).toEqual([{ 0: 0, 1: 1 }, [0]]);
    expect(await append(index, "bob:1", { expected: "none" })).toBe("MESSAGE_ID_CONFLICT");
    await raise();
    expect(await append(index, "bob:1 bob:2")).toBe(2);
  });

  it("catches its repeat after merges, a restart at the old level, and a rebuild", async () => {
    const { index, raise } = await beforeUpgrade();
    const shared = Array.from({ length: 100 }, (_, at) => `k${at}:1`).join(" ");
    await index.append(records(`ann:1 :2 ${shared}`));
    const runs = [...index.fileSystem.files().keys()];
    await raise();
    expect([...index.fileSystem.files().keys()]).toEqual(expect.arrayContaining(runs));
    for (let id = 1; id < 60; id++) await append(index, `bob:${id}`);
    const again = ["ann:1 :2 bob:1 cy:1 :1", { 0: 0, 1: 1, 2: 102 }] as const;
    expect(await append(index, again[0])).toEqual(again[1]);
    const { log, time } = index.partition;
    const fileSystem = index.fileSystem.afterKill();
    for (const files of [{ fileSystem, hasKeyedIds: () => false }, {}]) {
      const reopened = await IndexHarness.open({ settings, log, time, ...files });
      expect(await append(reopened, again[0])).toEqual(again[1]);
    }
  });
});
