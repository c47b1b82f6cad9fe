import { groupNumber, SeededRandom } from "@stratalog/base";
import { describe, expect, test } from "vitest";
import { FileSystemError } from "../../ports/file-system.ts";
import { dataFrame, nextPlace } from "../../testing/frames.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";
import { inspectLogs } from "../recovery/log-inspector.ts";
import type { GroupWrite } from "../log-store.ts";
import type { LogStoreOptions } from "../store-options.ts";

const GROUP = groupNumber(1);
const LARGE_BYTES = 2_000;
const OPTIONS = { walBypassBytes: 1_000, walFileBytes: 1024 * 1024, flushBytes: 1 };

/** A store whose group has one small frame, and no checkpoint of its segment. */
async function open(options: Partial<LogStoreOptions> = {}): Promise<StoreFixture> {
  const fixture = await StoreFixture.open({ ...OPTIONS, ...options });
  await fixture.appendData(await fixture.group(GROUP), 1);
  return fixture;
}

function afterPowerCut({ fileSystem, keyValue }: StoreFixture): Promise<StoreFixture> {
  const cut = fileSystem.afterPowerCut({ random: new SeededRandom(1), keep: 0 });
  return StoreFixture.open(OPTIONS, { fileSystem: cut, keyValue: keyValue.image() });
}

async function framesOf({ store }: StoreFixture, from = 1): Promise<readonly string[]> {
  const log = store.view(GROUP);
  const found: string[] = [];
  while (from + found.length <= log.lastIndex) {
    const frames = await log.fetchFrames(from + found.length, log.lastIndex + 1, 1e6);
    if (frames === "compacted") throw new Error("frames are missing");
    found.push(...frames.map(({ payload }) => Buffer.from(payload).toString("base64")));
  }
  return found;
}

/** The log survives a power cut, and so does the checkpoint that its recovery makes. */
async function expectDurable(fixture: StoreFixture, from = 1): Promise<void> {
  const recovered = await afterPowerCut(await afterPowerCut(fixture));
  expect(recovered.store.groups()).toMatchObject([{ state: "ready" }]);
  expect(await framesOf(recovered, from)).toEqual(await framesOf(fixture, from));
}

function segmentOf({ fileSystem }: StoreFixture): readonly [string, Uint8Array] {
  const found = [...fileSystem.files()].findLast(([path]) => path.endsWith(".seg"));
  if (found === undefined) throw new Error("no segment");
  return found;
}

/** One large frame that is not committed. */
function uncommitted(fixture: StoreFixture): GroupWrite {
  return { ...fixture.dataWrite(GROUP, LARGE_BYTES), hardState: undefined };
}

describe("a large append", () => {
  test("is written once, and durable when it is acknowledged", async () => {
    const fixture = await open();
    const before = fixture.store.stats().walBytes;
    await fixture.appendData(GROUP, 5, 32 * 1024);
    const { walBytes, walBypassedBytes } = fixture.store.stats();
    expect(walBypassedBytes).toBeGreaterThan(5 * 32 * 1024);
    expect(walBytes - before).toBe(5 * 512);
    await expectDurable(fixture);
  });

  test("passes the WAL when the bypass is turned off", async () => {
    const fixture = await open({ walBypassBytes: 0 });
    await fixture.appendData(GROUP, 3, LARGE_BYTES);
    expect(fixture.store.stats().walBypassedBytes).toBe(0);
  });

  test("makes the segments before its own durable too", async () => {
    const fixture = await open({ segmentBytes: 5_000 });
    while (fixture.store.view(GROUP).segments().length < 3) await fixture.appendData(GROUP, 1);
    await fixture.appendData(GROUP, 1, 1_000);
    expect(fixture.store.stats().walBypassedBytes).toBeGreaterThan(0);
    await expectDurable(fixture);
  });

  test("does not count before its WAL batch is durable, also not in a checkpoint", async () => {
    const fixture = await open();
    const reached = Promise.withResolvers<void>();
    fixture.fileSystem.observer = ({ operation, path }) => {
      if (operation !== "write" || !path.endsWith("1.wal")) return undefined;
      reached.resolve();
      return Promise.withResolvers<void>().promise;
    };
    void fixture.write([uncommitted(fixture)]);
    await reached.promise;
    await fixture.store.checkpoint();
    expect(segmentOf(fixture)[1].length).toBeGreaterThan(LARGE_BYTES);
    expect((await afterPowerCut(fixture)).store.view(GROUP).lastIndex).toBe(1);
  });

  test.each([1, 8])("is replaced by a new leader, among %i frames", async (frameCount) => {
    const fixture = await open({ segmentBytes: 10_000 });
    const place = nextPlace(fixture.store.view(GROUP), 2);
    for (let count = 0; count < frameCount; count++) await fixture.write([uncommitted(fixture)]);
    const frames = [dataFrame(place, new Uint8Array(LARGE_BYTES), [1])];
    const hardState = { term: 2, vote: 0, commit: 1 };
    await fixture.write([{ group: GROUP, truncateFrom: 2, frames, hardState }]);
    await fixture.time.advanceAsync(2_000);
    const report = await inspectLogs({ ...fixture.disk(), directory: FIXTURE_DIRECTORY });
    expect(report.problems).toEqual([]);
    await expectDurable(fixture);
    await fixture.appendData(GROUP, 1, LARGE_BYTES);
    await expectDurable(fixture);
  });

  test("leaves no gap where retention took segments that no checkpoint knows", async () => {
    const fixture = await open({ segmentBytes: 5_000 });
    const log = fixture.store.view(GROUP);
    while (log.segments().length < 3) await fixture.appendData(GROUP, 1);
    log.dropPrefix(log.lastIndex);
    await fixture.appendData(GROUP, 1, 1_000);
    await expectDurable(fixture, log.firstIndex);
  });

  test("passes the WAL when its segment has no space", async () => {
    const fixture = await open();
    await fixture.time.advanceAsync(2_000);
    fixture.fileSystem.capacityBytes = fixture.fileSystem.usedBytes();
    await fixture.appendData(GROUP, 2, LARGE_BYTES);
    expect(fixture.store.stats().walBypassedBytes).toBe(0);
    await expectDurable(fixture);
  });

  test("is never acknowledged when the sync of its segment fails", async () => {
    const fixture = await open();
    fixture.fileSystem.observer = ({ operation, path }) => {
      if (operation === "dataSync" && path.endsWith(".seg"))
        throw new FileSystemError("EIO", operation, path);
    };
    let isAcknowledged = false;
    fixture.store.write([uncommitted(fixture)], () => (isAcknowledged = true));
    await fixture.time.advanceAsync(100);
    expect(fixture.fatal).toMatchObject([{ code: "EIO" }]);
    expect(isAcknowledged).toBe(false);
    fixture.fileSystem.observer = undefined;
    await expect(fixture.store.checkpoint()).rejects.toMatchObject({ code: "EIO" });
  });

  test("that is damaged keeps its replica out from the start, and the inspector finds it", async () => {
    const fixture = await open();
    await fixture.appendData(GROUP, 2, LARGE_BYTES);
    const [path, bytes] = segmentOf(fixture);
    const inspect = () => inspectLogs({ ...fixture.disk(), directory: FIXTURE_DIRECTORY });
    expect((await inspect()).problems).toEqual([]);
    fixture.fileSystem.damage(path, bytes.length - 100, Uint8Array.of(0xff));
    expect((await inspect()).problems).toMatchObject([{ path }]);
    const { store } = await fixture.restart(OPTIONS);
    expect(store.groups()).toMatchObject([
      { state: "damaged", reason: expect.stringContaining(path) },
    ]);
  });

  test("has recovery verify the small frames before it too", async () => {
    const fixture = await open({ segmentBytes: 5_000 });
    await fixture.appendData(GROUP, 3);
    const [path] = segmentOf(fixture);
    while (fixture.store.view(GROUP).segments().length < 2) await fixture.appendData(GROUP, 1);
    await fixture.appendData(GROUP, 1, 1_000);
    fixture.fileSystem.damage(path, 200, Uint8Array.of(0xff));
    expect((await fixture.restart(OPTIONS)).store.groups()).toMatchObject([{ state: "damaged" }]);
  });

  test("is not acknowledged behind frames whose flush has failed", async () => {
    const fixture = await open();
    await fixture.time.advanceAsync(2_000);
    fixture.fileSystem.observer = ({ operation, path }) => {
      if (operation !== "write" || !path.endsWith(".seg")) return;
      fixture.fileSystem.observer = undefined;
      throw new FileSystemError("EIO", operation, path);
    };
    await fixture.appendData(GROUP, 1);
    await fixture.time.advanceAsync(2_000);
    const acknowledged = await framesOf(fixture);
    await expect(fixture.store.checkpoint()).rejects.toMatchObject({ code: "EIO" });
    fixture.store.write([uncommitted(fixture)], () => expect.unreachable());
    await fixture.time.advanceAsync(100);
    expect(await framesOf(await afterPowerCut(fixture))).toEqual(acknowledged);
  });

  test("does not make the WAL wait for a cut of its segment", async () => {
    const fixture = await open();
    const frames = [dataFrame(nextPlace(fixture.store.view(GROUP), 1), Uint8Array.of(1), [1])];
    await fixture.write([uncommitted(fixture)]);
    fixture.fileSystem.observer = ({ operation }) =>
      operation === "truncate" ? Promise.withResolvers<void>().promise : undefined;
    await fixture.write([{ group: GROUP, truncateFrom: 2, frames }]);
    await fixture.time.advanceAsync(2_000);
    await expect(fixture.write([uncommitted(fixture)])).resolves.toBeUndefined();
  });

  test("of a follower leaves no padding after a clean stop", async () => {
    const fixture = await open();
    await fixture.write([{ ...uncommitted(fixture), isFollower: true }]);
    const paddedBytes = segmentOf(fixture)[1].length;
    await fixture.store.close();
    const sizeBytes = segmentOf(fixture)[1].length;
    expect(sizeBytes).toBeLessThan(paddedBytes);
    const { store } = await fixture.restart(OPTIONS);
    expect(store.view(GROUP).segments()).toMatchObject([{ sizeBytes, isSealed: false }]);
  });
});
