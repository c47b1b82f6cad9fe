import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CodedError, encodeJson } from "@stratalog/base";
import { MemoryKeyValueStore, testRandom } from "@stratalog/base/testing";
import { startNumberOf } from "@stratalog/controller";
import { LevelKeyValueStore } from "@stratalog/level-store";
import { NodeFileSystem } from "@stratalog/log-store";
import { crc32c } from "@stratalog/record-batch";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { BrokerDirectory } from "./broker-directory.ts";
import { countStart } from "./start-count.ts";

let path = "";

beforeEach(async () => {
  path = join(await mkdtemp(join(tmpdir(), "stratalog-directory-")), "data");
});

afterEach(async () => {
  await rm(join(path, ".."), { recursive: true, force: true });
});

function open(brokerId = 1, featureLevelMax = 1): Promise<BrokerDirectory> {
  return BrokerDirectory.open({
    path,
    brokerId,
    fileSystem: new NodeFileSystem(),
    random: testRandom,
    featureLevelMax,
    openKeyValueStore: (directory) => LevelKeyValueStore.open(directory),
  });
}

describe("BrokerDirectory", () => {
  it("keeps its identity, and joins one cluster", async () => {
    const first = await open();
    const { directoryId } = first.identity;
    expect(first.identity).toEqual({ brokerId: 1, directoryId, clusterId: undefined });
    await first.adoptCluster("blue");
    await first.adoptCluster("blue");
    await expect(first.adoptCluster("red")).rejects.toMatchObject({ code: "CLUSTER_ID_MISMATCH" });
    await first.close();
    const second = await open();
    expect(second.identity).toEqual({ brokerId: 1, directoryId, clusterId: "blue" });
    await second.close();
  });

  it("counts its starts, so that an older copy can be detected", async () => {
    const numbers: unknown[] = [];
    for (let count = 0; count < 3; count++) {
      const directory = await open();
      await countStart(directory.keyValue);
      numbers.push(startNumberOf(directory.incarnation));
      await directory.close();
    }
    expect(numbers).toEqual([1, 2, 3]);
  });

  it("is another identity once it was wiped", async () => {
    const first = await open();
    const { directoryId } = first.identity;
    await first.close();
    await rm(path, { recursive: true });
    const second = await open();
    expect(second.identity.directoryId).not.toBe(directoryId);
    await second.close();
  });

  it("is not shared: neither by two brokers at a time nor by another broker later", async () => {
    const first = await open();
    await expect(open()).rejects.toMatchObject({ code: "DIRECTORY_IN_USE" });
    await first.close();
    await expect(open(2)).rejects.toMatchObject({
      code: "DIRECTORY_UNUSABLE",
      details: { owner: 1 },
    });
    const again = await open();
    await again.close();
  });

  it("that cannot be made is unusable", async () => {
    await writeFile(path, "a file where the directory should be");
    await expect(open()).rejects.toMatchObject({ code: "DIRECTORY_UNUSABLE" });
  });

  it("with logs but without an identity, or with a broken one, is damaged", async () => {
    await mkdir(join(path, "wal"), { recursive: true });
    await expect(open()).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
    await writeFile(join(path, "meta.json"), '{"formatVersion":1}');
    await expect(open()).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
  });

  it("with a flipped bit in its identity is refused, or the identity is right all the same", async () => {
    const first = await open();
    await first.adoptCluster("blue");
    const { identity } = first;
    await first.close();
    const file = join(path, "meta.json");
    const bytes = await readFile(file);
    const taken: string[] = [];
    for (let position = 0; position < bytes.length; position += 1) {
      const flipped = Buffer.from(bytes);
      flipped[position] = (bytes[position] ?? 0) ^ (1 << (position % 8));
      await writeFile(file, flipped);
      const fileSystem = new NodeFileSystem();
      const openKeyValueStore = () => Promise.resolve(new MemoryKeyValueStore());
      const machine = { fileSystem, random: testRandom, openKeyValueStore };
      const deps = { path, brokerId: 1, featureLevelMax: 1, ...machine };
      try {
        const again = await BrokerDirectory.open(deps);
        expect(again.identity).toEqual(identity);
        taken.push(flipped.toString("latin1"));
      } catch (error) {
        expect(CodedError.is(error)).toBe(true);
        expect(String(error)).toMatch(/meta\.json at byte 0|belongs to broker/);
      }
    }
    // Only a flip in the name of the checksum's field goes unnoticed.
    expect(taken.every((text) => !text.includes('"checksum"'))).toBe(true);
  });

  it("used at a higher feature level is refused by an older release, and left as it is", async () => {
    const first = await open(1, 3);
    await first.raiseFeatureLevel(3);
    await first.adoptCluster("blue");
    const { identity } = first;
    await first.close();
    const file = join(path, "meta.json");
    const text = await readFile(file, "utf8");
    await expect(open(1, 2)).rejects.toMatchObject({
      code: "UNSUPPORTED_VERSION",
      message: expect.stringContaining("level 3 wrote to this directory, this one reads up to 2"),
    });
    expect(await readFile(file, "utf8")).toBe(text);
    const again = await open(1, 4);
    expect([again.identity, again.featureLevel]).toEqual([identity, 3]);
    await again.close();
    // One flipped bit makes a 1 of the 3: the first release must not be let in by it.
    await writeFile(file, text.replace('"formatVersion":3', '"formatVersion":1'));
    await expect(open()).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
  });

  it("is at the first level as the first release writes and reads it", async () => {
    const first = await open(1, 2);
    await first.raiseFeatureLevel(1);
    await first.adoptCluster("blue");
    const { directoryId } = first.identity;
    await first.close();
    const checksum = crc32c(encodeJson([1, directoryId, "blue"]));
    expect(JSON.parse(await readFile(join(path, "meta.json"), "utf8"))).toEqual({
      formatVersion: 1,
      brokerId: 1,
      directoryId,
      clusterId: "blue",
      checksum,
    });
  });
});
