// A torn tail is not damage. The tests flip one bit in every so many bytes of a data directory,
// after a clean stop and after a kill. The store must return exactly the right data or refuse.
// `npm run lab -- bit-flips` takes every byte.
import { groupNumber } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { describe, expect, test } from "vitest";
import { encodeIndexBlock } from "../../core/index-file.ts";
import { SparseIndex } from "../../core/sparse-index.ts";
import {
  flipContents,
  type FlipEnding,
  judgeFlip,
  makeFlipDirectory,
  openFlipStore,
  writeFlipRound,
} from "../../testing/flip-directory.ts";
import type { MemoryFileSystem } from "../../testing/memory-file-system.ts";

const GROUPS = [groupNumber(1), groupNumber(2)];
const BYTE_STRIDE = 151;

const open = openFlipStore;
const contents = flipContents;

async function makeDirectory(ending: FlipEnding) {
  const keyValue = new MemoryKeyValueStore();
  const { fileSystem, expected } = await makeFlipDirectory(ending, keyValue);
  return { fileSystem, keyValue: keyValue.image(), expected };
}

describe.each(["closed", "killed"] as const)("a flipped bit in a %s directory", (ending) => {
  test("never leads to wrong data, wherever it is", async () => {
    const { fileSystem, keyValue, expected } = await makeDirectory(ending);
    const outcomes = { served: 0, refused: 0 };
    const wrong: string[] = [];
    for (const [path, bytes] of fileSystem.files()) {
      for (let position = 0; position < bytes.length; position += BYTE_STRIDE) {
        const copy = fileSystem.afterKill();
        const flipped = (bytes[position] ?? 0) ^ (1 << (position % 8));
        copy.damage(path, position, Uint8Array.of(flipped));
        const outcome = await judgeFlip(copy, keyValue.image(), expected);
        if (outcome.result === "wrong") wrong.push(`${path} at ${position}: ${outcome.message}`);
        else outcomes[outcome.result]++;
      }
    }
    expect(wrong).toEqual([]);
    expect(outcomes.served).toBeGreaterThan(20);
    expect(outcomes.refused).toBeGreaterThan(20);
  });
});

test("a flipped bit in a compressed segment is never served, wherever it is", async () => {
  const keyValue = new MemoryKeyValueStore();
  const made = await makeFlipDirectory("killed", keyValue, { hasCompressedGroup: true });
  const [path, bytes] = [...made.fileSystem.files()].find(([name]) => name.endsWith("-1.seg"));
  const results = [];
  for (let position = 0; position < bytes.length; position += 3) {
    const copy = made.fileSystem.afterKill();
    copy.damage(path, position, Uint8Array.of(bytes[position] ^ (1 << (position % 8))));
    const { result } = await judgeFlip(copy, keyValue.image(), made.expected);
    if (result !== results.at(-1)) results.push(result);
  }
  // The blocks can be read without the header in front of them, and without the table behind them.
  expect(results).toEqual(["served", "refused", "served"]);
});

describe("an index file", () => {
  test("that is wrong or missing is rebuilt from the segment", async () => {
    const { fileSystem, keyValue, expected } = await makeDirectory("closed");
    const store = await open(fileSystem.afterKill(), keyValue.image());
    for (const group of GROUPS) {
      const [info] = store.view(group).segments();
      if (info === undefined) throw new Error("no segment");
      const { baseIndex, baseOffset } = info;
      const index = new SparseIndex(baseIndex, baseOffset);
      index.add({ index: baseIndex, baseOffset, position: 100, maxTimestampBefore: -1 });
      const covered = { fromRow: 0, coveredBytes: info.sizeBytes, maxTimestamp: 0 };
      const name = String(baseIndex).padStart(20, "0");
      const path = `/data/groups/${group}-1/${name}.idx`;
      fileSystem.damage(path, 0, encodeIndexBlock(info, index, covered));
    }
    expect(await contents(await open(fileSystem.afterKill(), keyValue.image()))).toBe(expected);
    for (const path of fileSystem.files().keys()) {
      if (path.endsWith(".idx")) await fileSystem.remove(path);
    }
    expect(await contents(await open(fileSystem.afterKill(), keyValue.image()))).toBe(expected);
  });
});

describe("the end of the WAL", () => {
  test("is cut at a torn batch that was never acknowledged", async () => {
    const { fileSystem, keyValue } = await makeDirectory("killed");
    const store = await open(fileSystem, keyValue);
    const before = store.view(GROUPS[0] ?? groupNumber(1)).lastIndex;
    // A power cut during the write: only the first sector is on the disk.
    let image: MemoryFileSystem | undefined;
    fileSystem.observer = ({ operation, path }) => {
      if (operation === "dataSync" && path.endsWith(".wal")) {
        image ??= fileSystem.afterKill();
        const bytes = image.files().get(path) ?? new Uint8Array(0);
        const end = bytes.findLastIndex((byte) => byte !== 0);
        image.damage(path, end - 60, new Uint8Array(30));
      }
    };
    await writeFlipRound(store, 40);
    if (image === undefined) throw new Error("no sync was seen");
    const recovered = await open(image, keyValue.image());
    expect(recovered.groups().map(({ state }) => state)).toEqual(["ready", "ready"]);
    expect(recovered.view(groupNumber(1)).lastIndex).toBe(before);
  });

  test("is damage where a missing batch was acknowledged", async () => {
    const { fileSystem, keyValue } = await makeDirectory("killed");
    const wal = [...fileSystem.files().keys()].filter((path) => path.endsWith(".wal")).toSorted();
    for (const path of wal) {
      const bytes = fileSystem.files().get(path) ?? new Uint8Array(0);
      fileSystem.damage(path, 0, new Uint8Array(bytes.length));
    }
    const recovered = await open(fileSystem, keyValue);
    const groups = recovered.groups();
    expect(groups.map(({ state }) => state)).toEqual(["damaged", "damaged"]);
    expect(groups[0]?.reason).toMatch(/is missing from byte 0 .* was synced/);
    // The damage is still reported after another restart, and no data was removed.
    const later = await open(fileSystem.afterKill(), keyValue.image());
    expect(later.groups().map(({ state }) => state)).toEqual(["damaged", "damaged"]);
    const kept = [...fileSystem.files().keys()].filter((path) => path.endsWith(".wal.damaged"));
    expect(kept.length).toBe(wal.length);
  });

  test("a damaged group can be dropped and created again", async () => {
    const { fileSystem, keyValue } = await makeDirectory("closed");
    const [path] = [...fileSystem.files().keys()].filter((name) => name.includes("/1-1/0"));
    await fileSystem.remove(path ?? "");
    const store = await open(fileSystem, keyValue);
    expect(store.groups()).toMatchObject([
      { group: 2, state: "ready" },
      { group: 1, state: "damaged" },
    ]);
    const group = groupNumber(1);
    await expect(
      store.createGroup({ group, kind: "partition", replicaEpoch: 1 }),
    ).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
    await store.dropGroup(group);
    const log = await store.createGroup({ group, kind: "partition", replicaEpoch: 9 });
    expect(log.lastIndex).toBe(0);
  });
});

describe("a key-value store without its last checkpoint", () => {
  test("is noticed after a clean stop, however little the commit point says", async () => {
    const keyValue = new MemoryKeyValueStore();
    const { fileSystem } = await makeFlipDirectory("closed", keyValue);
    const stale = await staleImage();
    const store = await open(fileSystem, stale);
    expect(store.groups().map(({ state }) => state)).toEqual(["damaged", "damaged"]);
    expect(store.groups()[0]?.reason).toMatch(/kv\/ has lost checkpoints.* at byte \d+ of wal\//);
  });
});

/** The key-value store of the same directory before the last two checkpoints. */
async function staleImage(): Promise<MemoryKeyValueStore> {
  const keyValue = new MemoryKeyValueStore();
  const images: MemoryKeyValueStore[] = [];
  const write = keyValue.write.bind(keyValue);
  keyValue.write = (changes, options) => {
    images.push(keyValue.image());
    return write(changes, options);
  };
  await makeFlipDirectory("closed", keyValue);
  return images.at(-2) ?? new MemoryKeyValueStore();
}
