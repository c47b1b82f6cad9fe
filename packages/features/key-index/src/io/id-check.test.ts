import { encodeUtf8 } from "@stratalog/base";
import { MemoryFileSystem } from "@stratalog/log-store/testing";
import { describe, expect, it } from "vitest";
import { BatchPostings } from "../core/batch-postings.ts";
import { KeyHasher } from "../core/key-hash.ts";
import { postingOf } from "../core/posting.ts";
import { INDEX_DIRECTORY, IndexHarness } from "../testing/index-harness.ts";
import { makeRun } from "./make-run.ts";
import { PostingStore } from "./posting-store.ts";

const settings = { idWindowMs: 60_000 };
const IDS_ONLY = { ...settings, keys: "off" };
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

/** An index that begins with a run of an earlier release, which has filed these ids bare. */
async function withBareIds(text: string): Promise<IndexHarness> {
  const unindexed = await IndexHarness.open({ settings: { keys: "off" } });
  await unindexed.append(records(text));
  const { log, time } = unindexed.partition;
  const fileSystem = new MemoryFileSystem();
  const store = await PostingStore.open(
    { fileSystem, directory: INDEX_DIRECTORY, makeRun: makeRun.bind(undefined, fileSystem) },
    { firstOffset: 0, leastEndOffset: 0 },
  );
  const seed = [1, 2];
  const postings = new BatchPostings(1);
  for (const [offset, { id }] of records(text).entries()) {
    postings.add(new KeyHasher(seed).hash("id", encodeUtf8(id)), postingOf(offset, false));
  }
  const span = { fromOffset: 0, endOffset: log.nextOffset };
  store.add(postings, span);
  await store.flush(span.endOffset, () => ({
    origin: { ...span, seed, lastEpoch: log.epochOf(0), keyBuild: -1, hasIds: true, marks: [] },
    obsolete: {
      logStartOffset: 0,
      windowStartOffset: 0,
      cleanOffset: 0,
      tombstonesRemovedBelow: 0,
    },
  }));
  const index = await IndexHarness.open({ settings: IDS_ONLY, log, time, fileSystem });
  // A rebuilt index would have no bare ids.
  expect(index.keys.status).toMatchObject({ rowCount: 0, diskBytes: store.runs[0].sizeBytes });
  return index;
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

describe("a bare id of an earlier release", () => {
  it("counts only under its record's key", async () => {
    const index = await withBareIds("ann:1 :2");
    expect(await append(index, "bob:1 ann:1 :2")).toEqual({ 1: 0, 2: 1 });
    expect(await append(index, "bob:1 bob:2")).toBe(2);
  });

  it("catches its repeat after merges, a kill, and a rebuild", async () => {
    const shared = Array.from({ length: 100 }, (_, at) => `k${at}:1`).join(" ");
    const index = await withBareIds(`ann:1 :2 ${shared}`);
    for (let id = 1; id < 60; id++) await append(index, `bob:${id}`);
    const again = ["ann:1 :2 bob:1 cy:1 :1", { 0: 0, 1: 1, 2: 102 }] as const;
    expect(await append(index, again[0])).toEqual(again[1]);
    const { log, time } = index.partition;
    for (const files of [{ fileSystem: index.fileSystem.afterKill() }, {}]) {
      const reopened = await IndexHarness.open({ settings: IDS_ONLY, log, time, ...files });
      expect(await append(reopened, again[0])).toEqual(again[1]);
    }
  });
});
