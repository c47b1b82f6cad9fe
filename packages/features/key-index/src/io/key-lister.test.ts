import { decodeUtf8, encodeUtf8, SeededRandom } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { describe, expect, it, vi } from "vitest";
import { INDEX_DIRECTORY, IndexHarness } from "../testing/index-harness.ts";
import { PostingStore } from "./posting-store.ts";

const keyed = (count: number, name = "k") =>
  Array.from({ length: count }, (_, at) => ({ key: `${name}${at}` }));

async function page(index: IndexHarness, { prefix = "", ...request } = {}) {
  const asked = { prefix: encodeUtf8(prefix), maxKeys: 1_000, maxReadMs: 1_000, ...request };
  const { keys, next } = await index.keys.list(asked);
  return { keys: keys.map(({ key, revision }) => [decodeUtf8(key), revision]), next };
}

async function rest(index: IndexHarness, from?: unknown) {
  const keys = [];
  do {
    const listed = await page(index, { from });
    keys.push(...listed.keys);
    from = listed.next;
  } while (from !== undefined);
  return keys;
}

/** Makes the reads of runs wait until the returned function is called. */
function holdRunReads({ fileSystem }: IndexHarness): () => void {
  const gate = Promise.withResolvers<void>();
  fileSystem.observer = ({ operation, path }) =>
    operation === "read" && path.endsWith(".run") ? gate.promise : undefined;
  return () => gate.resolve();
}

describe("listing keys", () => {
  it("gives the keys of its first page's time, through appends, merges and new indexes", async () => {
    const random = new SeededRandom(testSeed());
    const settings = { idWindowMs: 60_000 };
    let index = await IndexHarness.open({ settings });
    const living = new Map<string, number>();
    let offset = 0;
    const write = async (): Promise<void> => {
      const events = Array.from({ length: 1 + random.below(9) }, (_, at) => ({
        key: `k${random.below(40)}`,
        value: random.below(5) === 0 ? null : "v",
        id: `id-${offset + at}`,
      }));
      await index.append(events);
      for (const { key, value } of events) {
        living.delete(key);
        if (value !== null) living.set(key, offset);
        offset++;
      }
      index.keys.maintain();
    };
    for (let listing = 0; listing < 8; listing++) {
      for (let count = 0; count < 5; count++) await write();
      const prefix = ["", "k1"][listing % 2];
      const wanted = [...living].filter(([key]) => key.startsWith(prefix)).toReversed();
      const keys = [];
      let from;
      do {
        const maxKeys = 1 + random.below(6);
        const listed = await page(index, { prefix, maxKeys, from });
        expect(listed.keys.length).toBeLessThanOrEqual(maxKeys);
        keys.push(...listed.keys);
        from = listed.next;
        await write();
        // Another replica has other runs and another seed.
        const { log, time } = index.partition;
        if (random.below(8) === 0) index = await IndexHarness.open({ log, time, settings });
      } while (from !== undefined);
      expect(keys).toEqual(wanted);
    }
  });

  it("leaves out records that have gone since its pass, and keyless ones", async () => {
    const index = await IndexHarness.open();
    await index.append([...keyed(4), {}, { key: "" }]);
    const first = await page(index, { maxKeys: 1 });
    expect(first.keys).toEqual([["", 5]]);
    index.partition.replica.proposeLogStart(2);
    await index.commit();
    expect(await rest(index, first.next)).toEqual([
      ["k3", 3],
      ["k2", 2],
    ]);
  });

  it("makes one pass for several pages, and forgets it after a minute", async () => {
    using passes = vi.spyOn(PostingStore.prototype, "findRevisions");
    const index = await IndexHarness.open();
    await index.append(keyed(6));
    const { next } = await page(index, { maxKeys: 2 });
    await index.append(keyed(6));
    await page(index, { maxKeys: 2, from: next });
    expect(passes).toHaveBeenCalledTimes(1);
    await index.partition.time.advanceAsync(61_000);
    index.keys.maintain();
    expect(await rest(index, next)).toHaveLength(4);
    expect(passes).toHaveBeenCalledTimes(2);
  });

  it("returns an empty page during a slow pass, which later pages take up", async () => {
    using passes = vi.spyOn(PostingStore.prototype, "findRevisions");
    const index = await IndexHarness.open();
    await index.append([...keyed(5), ...keyed(5)]);
    const release = holdRunReads(index);
    const slow = page(index);
    await index.settle();
    await index.partition.time.advanceAsync(1_000);
    const { keys, next } = await slow;
    expect(keys).toEqual([]);
    const later = rest(index, next);
    await index.settle();
    release();
    expect(await later).toHaveLength(5);
    expect(passes).toHaveBeenCalledTimes(1);
  });

  it("runs one pass at a time, and refuses more than sixteen that wait", async () => {
    using passes = vi.spyOn(PostingStore.prototype, "findRevisions");
    const index = await IndexHarness.open();
    await index.append(keyed(20));
    const release = holdRunReads(index);
    const from = (endOffset: number) => ({ from: { endOffset, beforeOffset: endOffset } });
    const pages = Array.from({ length: 16 }, (_, at) => page(index, from(at + 1)));
    await expect(page(index, from(17))).rejects.toMatchObject({ code: "THROTTLED" });
    expect(passes).toHaveBeenCalledTimes(1);
    release();
    await Promise.all(pages);
    expect((await page(index, from(17))).keys[0]).toEqual(["k16", 16]);
  });

  it("keeps the runs of a pass although a merge replaces them", async () => {
    const index = await IndexHarness.open();
    for (const name of "abc") await index.append(keyed(8, name));
    const gate = Promise.withResolvers<void>();
    let isHeld = false;
    index.fileSystem.observer = ({ operation, path }) => {
      if (isHeld || operation !== "read" || !path.endsWith(".run")) return undefined;
      isHeld = true;
      return gate.promise;
    };
    const listing = rest(index);
    await index.settle();
    await index.append(keyed(8, "d"));
    expect(await index.fileSystem.list(INDEX_DIRECTORY)).toHaveLength(5);
    gate.resolve();
    expect(await listing).toHaveLength(24);
    await index.settle();
    expect(await index.fileSystem.list(INDEX_DIRECTORY)).toHaveLength(1);
  });

  it("has a missing run rebuilt, and lists nothing until then", async () => {
    const index = await IndexHarness.open();
    for (const name of "ab") await index.append(keyed(8, name));
    const names = await index.fileSystem.list(INDEX_DIRECTORY);
    await index.fileSystem.remove(`${INDEX_DIRECTORY}/${names.toSorted().at(-1)}`);
    await expect(page(index)).rejects.toMatchObject({ code: "INDEX_NOT_READY" });
    index.keys.maintain();
    await index.settle();
    expect(await rest(index)).toHaveLength(16);
  });

  it("refuses a position beyond the end", async () => {
    const from = { endOffset: 1, beforeOffset: 1 };
    await expect(page(await IndexHarness.open(), { from })).rejects.toMatchObject({
      details: { subcode: "cursor-beyond-end" },
    });
  });
});
