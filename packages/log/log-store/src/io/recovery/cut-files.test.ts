// A flush cuts and replaces files some time after a truncation was applied in memory. A concurrent
// read sees a mixture or a missing file. That is not damage, and the read is repeated.
import { expect, test } from "vitest";
import type { Frame } from "../../core/frame.ts";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { dataFrame } from "../../testing/frames.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";
import type { GroupLog } from "../groups/group-log.ts";

function frames(term: number, from: number, to: number, bytes = 900): readonly Frame[] {
  return Array.from({ length: to - from }, (_, at) => {
    const index = from + at;
    return dataFrame({ term, index, baseOffset: index - 1 }, new Uint8Array(bytes), [index]);
  });
}

interface ColdStore {
  /** When set, called after a file was cut and before that call returns. */
  onCut: (() => Promise<void>) | undefined;
  readonly fixture: StoreFixture;
  readonly log: GroupLog;
  readonly damaged: readonly string[];
  /** A new leader replaces everything from `from` on with one frame. */
  readonly replace: (from: number) => Promise<void>;
}

/** Nine frames in segments of three, none of them in memory. */
async function coldStore(): Promise<ColdStore> {
  const before = await StoreFixture.open({ segmentBytes: 4 * 1024 });
  const group = await before.group(1);
  const hardState = { term: 1, vote: 0, commit: 3 };
  await before.write([{ group, frames: frames(1, 1, 10), hardState }]);
  await before.store.close();
  const damaged: string[] = [];
  const disk = before.disk();
  const open = disk.fileSystem.open.bind(disk.fileSystem);
  disk.fileSystem.open = async (...asked) => {
    const handle = await open(...asked);
    const truncate = handle.truncate.bind(handle);
    handle.truncate = async (sizeBytes) => {
      await truncate(sizeBytes);
      await cold.onCut?.();
    };
    return handle;
  };
  const options = { onDamaged: (_: unknown, reason: string) => damaged.push(reason) };
  const fixture = await StoreFixture.open(options, disk);
  const log = fixture.store.view(group);
  expect(log.segments().map(({ baseIndex }) => baseIndex)).toEqual([1, 4, 7]);
  const replace = (from: number): Promise<void> => {
    const next = { term: 2, vote: 0, commit: 3 };
    return fixture.write([
      { group, truncateFrom: from, frames: frames(2, from, from + 1, 10), hardState: next },
    ]);
  };
  const cold: ColdStore = { onCut: undefined, fixture, log, damaged, replace };
  return cold;
}

test("a lookup by time whose segment is replaced while it waits finds the new one", async () => {
  const { fixture, log, damaged, replace } = await coldStore();
  await replace(4);
  let release = (): void => {};
  const held = new Promise<void>((resolve) => {
    release = resolve;
  });
  fixture.fileSystem.observer = ({ operation }) => (operation === "read" ? held : undefined);
  const reading = log.fetchFrames(1, 2, 100);
  const looking = log.findByTimestamp(4, log.nextOffset);
  await fixture.time.advanceAsync(2000);
  release();
  await reading;
  expect(await looking).toEqual({ offset: 3, timestampMs: 4 });
  expect(damaged).toEqual([]);
});

test("a read is repeated when its file was being cut", async () => {
  const cold = await coldStore();
  const { fixture, log } = cold;
  await cold.replace(9);
  let reading: ReturnType<GroupLog["fetchFrames"]> | undefined;
  cold.onCut = async () => {
    reading ??= log.fetchFrames(7, 9, 1_000_000);
    for (let step = 0; step < 100; step++) await Promise.resolve();
  };
  await fixture.time.advanceAsync(2000);
  expect(await reading).toMatchObject([{ index: 7 }, { index: 8 }]);
  expect(cold.damaged).toEqual([]);
});

test("a segment that recovery must cut and that has lost kept frames damages only its group", async () => {
  const { fixture, replace } = await coldStore();
  const other = await fixture.group(2);
  await fixture.appendData(other, 1);
  await replace(9);
  const path = [...fixture.fileSystem.files().keys()].find((each) => each.endsWith("07.seg"))!;
  const frameBytes = frames(1, 7, 8)[0]!.byteLength;
  for (const leftBytes of [-1, 0, 1, frameBytes, 2 * frameBytes - 1, 2 * frameBytes]) {
    const disk = fixture.disk();
    const file = await disk.fileSystem.open(path, "write");
    await file.truncate(SEGMENT_HEADER_BYTES + leftBytes);
    await file.close();
    const { store } = await StoreFixture.open({}, disk);
    const damaged = store.groups().filter(({ state }) => state === "damaged");
    expect(damaged.map(({ group }) => group)).toEqual(leftBytes < 2 * frameBytes ? [1] : []);
    expect(store.view(other).lastIndex).toBe(1);
  }
});
