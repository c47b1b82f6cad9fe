import { groupNumber, SeededRandom } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import {
  batchTasks,
  compressBatch,
  patchLogAppendTime,
  sparseBatchesOf,
} from "@stratalog/record-batch";
import { expect, it } from "vitest";
import { createFrame } from "../../core/frame-codec.ts";
import { nextPlace } from "../../testing/frames.ts";
import {
  EAGER_POLICY,
  eagerRequest,
  keyedFrame,
  keyedRecords,
  readKeyed,
} from "../../testing/keyed-log.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";
import type { GroupLog } from "./group-log.ts";

const group = groupNumber(1);
const inflate = (batch: Uint8Array) => batchTasks.recode(batch, Infinity);

async function append(fixture: StoreFixture, recordCount: number, form = "none") {
  const place = nextPlace(fixture.store.view(group), 1);
  const updates = Array.from({ length: recordCount }, (_, at) => {
    const offset = place.baseOffset + at;
    return [offset % 3 === 0 ? "hot" : `k${offset}`, `${offset}`.padEnd(80, ".")] as const;
  });
  let { payload } = keyedFrame(place, updates);
  if (form === "stamped") patchLogAppendTime(payload, 1_700_000_000_000 + place.index);
  else if (form !== "none") payload = await compressBatch(payload, form);
  const frames = [createFrame({ kind: "data", ...place, span: recordCount, payload })];
  await fixture.write([{ group, frames, hardState: { term: 1, vote: 0, commit: place.index } }]);
}

/** A log that is only on the disk, and that counts the reads of its segments. */
async function coldLog(fill: (fixture: StoreFixture) => Promise<void>, options = {}) {
  const before = await StoreFixture.open({ walFileBytes: 2 ** 20, ...options });
  await before.group(group);
  await fill(before);
  await before.store.close();
  const fixture = await StoreFixture.open(options, before.disk());
  const disk = { readCount: 0 };
  fixture.fileSystem.observer = ({ operation, path }) => {
    if (operation === "read" && path.endsWith(".seg")) disk.readCount++;
  };
  return { fixture, log: fixture.store.view(group), disk };
}

async function readAll(log: GroupLog, offsets: readonly number[], maxBytes = Infinity) {
  const records = [];
  for (let count = 0; count < offsets.length;) {
    const read = await log.readRecords({ offsets: offsets.slice(count), maxBytes, inflate });
    records.push(...read.records);
    count += read.count;
  }
  return sparseBatchesOf(records).flatMap((batch) => {
    return offsets[0] > offsets[1] ? keyedRecords(batch).toReversed() : keyedRecords(batch);
  });
}

const every = (step: number, end: number) =>
  Array.from({ length: Math.ceil(end / step) }, (_, at) => at * step);

it("gives what a filtered replay has, for each codec and direction, also during compaction", async () => {
  const random = new SeededRandom(testSeed());
  const forms = ["none", "none", "stamped", "gzip", "lz4", "zstd"];
  const fill = async (fixture: StoreFixture, count = 60) => {
    for (let at = 0; at < count; at++) {
      await append(fixture, at % 20 === 7 ? 500 : 1 + random.below(9), forms[at % forms.length]);
    }
  };
  const { fixture, log } = await coldLog(fill, { segmentBytes: 60_000, indexIntervalBytes: 512 });
  await fill(fixture, 7);
  log.setLogStart(5);
  const compare = async () => {
    const all = await readKeyed(log);
    for (const step of [1, 2, 7, 150]) {
      const offsets = every(step, log.nextOffset);
      const wanted = all.filter(({ offset }) => offset % step === 0);
      expect(await readAll(log, offsets)).toEqual(wanted);
      expect(await readAll(log, offsets.toReversed(), 2_000)).toEqual(wanted.toReversed());
    }
  };
  await compare();
  await fixture.store.checkpoint();
  await fixture.store.checkpoint();
  const cleaner = fixture.store.openCleaner(group);
  await cleaner.sealOverdue(EAGER_POLICY);
  // The first read of the disk waits until its segment has been replaced and removed.
  fixture.fileSystem.observer = async ({ operation, path }) => {
    if (operation !== "read" || !path.endsWith(".seg")) return;
    fixture.fileSystem.observer = undefined;
    await cleaner.clean(eagerRequest(fixture.fileSystem, log.nextOffset, 2 ** 20));
    await cleaner.persist();
  };
  const during = await readAll(log, every(2, log.nextOffset));
  expect(log.rewriteCount).toBeGreaterThan(0);
  expect(during).toEqual((await readKeyed(log)).filter(({ offset }) => offset % 2 === 0));
  await compare();
});

it("reads neighbouring batches together, and distant ones alone", async () => {
  const { log, disk } = await coldLog(async (fixture) => {
    for (let count = 0; count < 400; count++) await append(fixture, 5);
  });
  expect(await readAll(log, every(10, 2_000))).toHaveLength(200);
  expect(disk.readCount).toBe(2);
  expect(await readAll(log, every(500, 2_000))).toHaveLength(4);
  expect(disk.readCount).toBe(6);
});

it("stops at its size or when it is over, but not before the first batch", async () => {
  const { log } = await coldLog(async (fixture) => {
    for (let count = 0; count < 3; count++) await append(fixture, 500);
  });
  const request = { offsets: [0, 1, 500, 1_000], maxBytes: Infinity, inflate };
  expect((await log.readRecords({ ...request, maxBytes: 1 })).count).toBe(2);
  expect((await log.readRecords({ ...request, isOver: () => true })).count).toBe(2);
});

it("fails for a damaged batch instead of leaving its records out", async () => {
  const { fixture, log } = await coldLog(async (own) => {
    for (let count = 0; count < 3; count++) await append(own, 500);
  });
  const path = [...fixture.fileSystem.files().keys()].find((name) => name.endsWith(".seg"));
  const file = await fixture.fileSystem.open(path, "write");
  await file.write([Uint8Array.of(0xff)], Math.floor((await file.sizeBytes()) / 2));
  expect(await readAll(log, [0, 1_000])).toHaveLength(2);
  await expect(readAll(log, every(1, 1_500))).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
});

it("reads around a hole that waits for its repair, also without the segment's index", async () => {
  const fill = async (own: StoreFixture) => {
    for (let count = 0; count < 3; count++) await append(own, 500);
  };
  const { fixture, log } = await coldLog(fill);
  log.appliedIndex = log.lastIndex;
  const named = (end: string) =>
    [...fixture.fileSystem.files().keys()].find((name) => name.endsWith(end));
  await fixture.fileSystem.remove(named(".idx"));
  const file = await fixture.fileSystem.open(named(".seg"), "write");
  await file.write([Uint8Array.of(0xff)], Math.floor((await file.sizeBytes()) / 2));
  const offsets = [0, 1, 1_000, 1_002];
  for (const wanted of [offsets, offsets.toReversed()]) {
    expect((await readAll(log, wanted)).map(({ offset }) => offset)).toEqual(wanted);
  }
  const failure = readAll(log, [0, 700, 1_000]).catch((error: unknown) => error);
  await new Promise(setImmediate);
  await fixture.time.advanceAsync(3_000);
  expect(await failure).toMatchObject({ code: "STORAGE_DAMAGED", details: { isRepairable: true } });
});
