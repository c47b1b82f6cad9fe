import { expect, it } from "vitest";
import { loadBrokerConfig } from "./load-broker-config.ts";

const MIB = 1024 * 1024;
const REQUIRED = ["node.id=1", "data.dir=d"];
const ARCHIVE = "remote.storage.url=s3://logs";

const load = (limitMib: number | undefined, ...flags: string[]) =>
  loadBrokerConfig({
    flags: [...REQUIRED, ...flags],
    memoryLimitBytes: limitMib && limitMib * MIB,
  });

function sizesMib(limitMib: number | undefined): number[] {
  const { storage, limits, cleaner, archive, buffers } = load(limitMib, ARCHIVE);
  return [
    [storage.tailCacheBytes, limits.produceInflightBytes, limits.allConnectionsBytes],
    [cleaner.keyBytes, archive?.cacheBytes ?? 0],
    [buffers.segmentIndexBytes, buffers.keyIndexBlockBytes, buffers.peerGarbageBytes],
  ].flatMap((sizes) => sizes.map((bytes) => bytes / MIB));
}

it.each([
  [undefined, [64, 64, 256, 128, 256, 64, 32, 64]],
  [65_536, [64, 64, 256, 128, 256, 64, 32, 64]],
  [2048, [64, 64, 256, 128, 256, 64, 32, 64]],
  [1024, [32, 32, 128, 64, 128, 32, 16, 64]],
  [256, [8, 8, 64, 16, 32, 8, 4, 24]],
  [16, [8, 8, 64, 16, 32, 8, 4, 24]],
])("a limit of %s MiB gives the defaults %j", (limitMib, sizes) => {
  expect(sizesMib(limitMib)).toEqual(sizes);
});

it("a setting keeps its value, and operators see the defaults that are in use", () => {
  const { storage, explained, warnings } = load(512, `tail.cache.bytes=${64 * MIB}`);
  expect([storage.tailCacheBytes, warnings]).toEqual([64 * MIB, []]);
  expect(explained.find(({ name }) => name === "produce.inflight.max.bytes")).toMatchObject({
    value: `${16 * MIB}`,
    source: "default",
  });
});

it.each([
  [212, undefined, 8, ["the machine's memory of 212.0 MiB is too low"]],
  [8192, 212, 8, ["the memory limit of 212.0 MiB is too low"]],
  [512, 4096, 16, []],
  [1900, undefined, 59, []],
])(
  "a machine of %i MiB with a limit of %s caches %i MiB",
  (machineMib, limitMib, cacheMib, texts) => {
    const { storage, warnings } = loadBrokerConfig({
      flags: REQUIRED,
      memoryLimitBytes: limitMib && limitMib * MIB,
      machineMemoryBytes: machineMib * MIB,
    });
    expect(storage.tailCacheBytes).toBe(cacheMib * MIB);
    expect(warnings).toEqual(texts.map((text) => expect.stringContaining(text)));
  },
);

it("a smaller default never contradicts a setting", () => {
  const { limits } = load(256, `connection.max.bytes=${200 * MIB}`);
  expect(limits.allConnectionsBytes).toBe(256 * MIB);
});

it.each([
  [256, [], undefined],
  [undefined, [`tail.cache.bytes=${8192 * MIB}`], undefined],
  [512, [ARCHIVE], undefined],
  [511, [ARCHIVE], "too low for tiered storage"],
  [200, [], "limit of 200.0 MiB is too low"],
  [4096, [`tail.cache.bytes=${4000 * MIB}`], "tail.cache.bytes (3.9 GiB) and the process"],
  [
    512,
    [`tail.cache.bytes=${200 * MIB}`, `produce.inflight.max.bytes=${200 * MIB}`],
    "do not fit into the memory limit of 512.0 MiB",
  ],
])("a limit of %s MiB with %j warns: %s", (limitMib, flags, text) => {
  const expected = text === undefined ? [] : [expect.stringContaining(text)];
  expect(load(limitMib, ...flags)).toMatchObject({ warnings: expected, healthWarnings: expected });
});
