import { compressBatch, type Compression, patchMaxTimestamp } from "@stratalog/record-batch";
import { describe, expect, test } from "vitest";
import { encodeCheckpoint, segmentKey } from "../../core/checkpoint-format.ts";
import { createFrame } from "../../core/frame-codec.ts";
import { dataFrame, nextPlace } from "../../testing/frames.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";

test("one record from the future hides no later record from a search by time, also after a restart", async () => {
  const options = { segmentBytes: 4_096, indexIntervalBytes: 512, flushBytes: 1_024 };
  const fixture = await StoreFixture.open(options);
  const group = await fixture.group(1);
  const log = fixture.store.view(group);
  for (let offset = 0; offset < 100; offset++) {
    const place = nextPlace(log, 1);
    const timeMs = offset === 3 ? 9_000_000 : 1_000 + offset;
    const frames = [dataFrame(place, new Uint8Array(100), [timeMs])];
    await fixture.write([{ group, frames, hardState: { term: 1, vote: 0, commit: place.index } }]);
  }
  const again = await fixture.restart(options);
  for (const looked of [log, again.store.view(group)]) {
    expect(looked.segments().length).toBeGreaterThan(2);
    for (const offset of [1, 3, 5, 20, 50, 99]) {
      const found = await looked.findByTimestamp(1_000 + offset, 100, 2_000);
      expect(found?.offset).toBe(offset);
    }
    expect(await looked.findByTimestamp(1_100, 100, 2_000)).toBeUndefined();
    expect((await looked.findByTimestamp(5_000, 100, 2_000))?.offset).toBe(3);
  }
});

test("the newest record is found among those that readers see", async () => {
  const options = { segmentBytes: 4_096, indexIntervalBytes: 512, flushBytes: 1_024 };
  const fixture = await StoreFixture.open(options);
  const group = await fixture.group(1);
  const log = fixture.store.view(group);
  expect(await log.findNewest(0)).toBeUndefined();
  // Two records a frame; the newest are the first of offsets 60 to 61, 20 to 21 and 98 to 99.
  const special = new Map([
    [20, 5_000],
    [60, 9_000],
    [98, 3_000],
  ]);
  for (let offset = 0; offset < 100; offset += 2) {
    const place = nextPlace(log, 1);
    const times = [special.get(offset) ?? 1_000 + offset, 1_000 + offset];
    const frames = [dataFrame(place, new Uint8Array(100), times)];
    await fixture.write([{ group, frames, hardState: { term: 1, vote: 0, commit: place.index } }]);
  }
  const again = await fixture.restart(options);
  for (const looked of [log, again.store.view(group)]) {
    const newest = async (endOffset: number) => (await looked.findNewest(endOffset))?.offset;
    expect(looked.segments().length).toBeGreaterThan(2);
    expect([await newest(100), await newest(60), await newest(20)]).toEqual([60, 20, 18]);
    looked.setLogStart(21);
    expect(await newest(60)).toBe(58);
    looked.setLogStart(61);
    expect([await newest(100), await newest(98)]).toEqual([98, 96]);
    expect((await looked.findByTimestamp(1_000, 100))?.offset).toBe(61);
    expect((await looked.findByTimestamp(2_000, 100))?.offset).toBe(98);
    looked.setLogStart(100);
    expect(await newest(100)).toBeUndefined();
  }
});

describe("batches whose headers have a wrong largest timestamp", () => {
  const options = { segmentBytes: 2_048, indexIntervalBytes: 256, flushBytes: 512 };

  /** 50 batches of two records. The record at an offset has the time 1,000 + offset. */
  async function logWith(
    headerMsOf: (firstMs: number) => number,
    { compression = "none" }: { compression?: Compression } = {},
  ) {
    const fixture = await StoreFixture.open(options);
    const group = await fixture.group(1);
    const log = fixture.store.view(group);
    for (let firstMs = 1_000; firstMs < 1_100; firstMs += 2) {
      const place = nextPlace(log, 1);
      const plain = dataFrame(place, new Uint8Array(100), [firstMs, firstMs + 1]).payload;
      const payload = await compressBatch(plain, compression);
      patchMaxTimestamp(payload, headerMsOf(firstMs));
      const frames = [createFrame({ kind: "data", ...place, span: 2, payload })];
      const hardState = { term: 1, vote: 0, commit: place.index };
      await fixture.write([{ group, frames, hardState }]);
    }
    return { fixture, group, log };
  }

  async function expectAllFound(log: Awaited<ReturnType<typeof logWith>>["log"]): Promise<void> {
    expect(log.segments().length).toBeGreaterThan(2);
    for (let offset = 0; offset < 100; offset++) {
      const timestampMs = 1_000 + offset;
      expect(await log.findByTimestamp(timestampMs, 100)).toEqual({ offset, timestampMs });
    }
    expect(await log.findByTimestamp(1_100, 100)).toBeUndefined();
  }

  test.each(["none", "gzip", "zstd"] as const)("are found without one, in %s", async (codec) => {
    const { fixture, group, log } = await logWith(() => -1, { compression: codec });
    const again = await fixture.restart(options);
    for (const looked of [log, again.store.view(group)]) {
      expect(await looked.findNewest(100)).toEqual({ offset: 99, timestampMs: 1_099 });
      await expectAllFound(looked);
    }
  });

  test("are found among right ones, by the checkpoints of an earlier release", async () => {
    const { fixture, group, log } = await logWith((ms) => (ms % 20 < 8 ? ms + 1 : -1));
    await fixture.store.close();
    for (const { hasAllTimes: _, ...info } of log.segments()) {
      const [key, value] = [segmentKey(group, info.baseIndex), encodeCheckpoint(info)];
      await fixture.keyValue.write([{ type: "put", key, value }], { sync: true });
    }
    const looked = (await fixture.restart(options)).store.view(group);
    await expectAllFound(looked);
    expect((await looked.findNewest(60))?.offset).toBe(59);
  });

  test("are found when it is the time of their first record", async () => {
    await expectAllFound((await logWith((firstMs) => firstMs)).log);
  });

  test("hide no later record when it is too high", async () => {
    await expectAllFound((await logWith((ms) => (ms === 1_010 ? 5_000 : ms + 1))).log);
    const { log } = await logWith(() => 5_000);
    expect((await log.findByTimestamp(1_090, 100))?.offset).toBeLessThanOrEqual(90);
  });

  test("are ruled out by checkpoints where each header has its time", async () => {
    const { fixture, group } = await logWith((firstMs) => firstMs + 1);
    await fixture.store.close();
    const segments = (await fixture.restart(options)).store.view(group).segments();
    expect(new Set(segments.map(({ hasAllTimes }) => hasAllTimes))).toEqual(new Set([true]));
  });
});
