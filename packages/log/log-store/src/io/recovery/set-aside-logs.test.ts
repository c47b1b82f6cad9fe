import { groupNumber, present } from "@stratalog/base";
import { expect, test } from "vitest";
import { describeFrames } from "../../testing/index.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";
import { listSetAside, readSetAside, restoreSetAside } from "./set-aside-logs.ts";

const group = groupNumber(1);
const SUCCESSOR = { group, kind: "partition", replicaEpoch: 2 } as const;

/** A log of several segments whose first ones are gone, and whose last frames are in the WAL. */
async function setAside() {
  const fixture = await StoreFixture.open({ segmentBytes: 1_000 });
  const log = fixture.store.view(await fixture.group(group));
  for (let n = 0; n < 40; n++) await fixture.appendData(group, 1);
  await fixture.write([{ group, frames: [], hardState: { term: 1, vote: 0, commit: 40 } }]);
  await fixture.store.checkpoint();
  await fixture.appendData(group, 2);
  const frames = await describeFrames(log);
  await fixture.store.dropGroup(group, { setAside: true });
  const { fileSystem } = fixture;
  const found = present((await listSetAside(fileSystem, FIXTURE_DIRECTORY))[0], "the log");
  const names = (await fileSystem.list(found.folder)).filter((name) => name.endsWith(".seg"));
  const segments = names.toSorted().map((name) => `${found.folder}/${name}`);
  const restore = (): Promise<void> =>
    fixture.store.copies.fill(SUCCESSOR, (copy) => restoreSetAside(fileSystem, found, copy));
  return { fixture, fileSystem, found, frames, segments, restore };
}

test("a log that was set aside becomes a new replica with the same frames", async () => {
  const { fixture, frames, restore } = await setAside();
  await restore();
  expect(await describeFrames((await fixture.restart()).store.view(group))).toEqual(frames);
});

test("one that retention had trimmed begins where its first segment does", async () => {
  const { fixture, fileSystem, frames, segments, restore } = await setAside();
  await fileSystem.remove(present(segments[0], "a segment"));
  await restore();
  const log = (await fixture.restart()).store.view(group);
  expect(log.firstIndex).toBeGreaterThan(1);
  expect(await describeFrames(log)).toEqual(frames.slice(log.firstIndex - 1));
});

test("frames that two segments hold are read once", async () => {
  const { fileSystem, found, segments } = await setAside();
  const path = present(segments[1], "a segment");
  const twin = await fileSystem.open(path.replace(".seg", "-1.seg"), "create");
  await twin.write([present(fileSystem.files().get(path), "its bytes")], 0);
  await twin.close();
  const indexes: number[] = [];
  const { problems } = await readSetAside(fileSystem, found, (frames) => {
    indexes.push(...frames.map(({ index }) => index));
  });
  expect([problems, indexes]).toEqual([[], Array.from({ length: 42 }, (_, at) => at + 1)]);
});

test.each(["missing", "damaged"])("a %s segment is named, and stops a restore", async (how) => {
  const { fileSystem, found, segments, restore } = await setAside();
  const path = present(segments[1], "a segment");
  if (how === "missing") await fileSystem.remove(path);
  else fileSystem.damage(path, 70, Uint8Array.of(0xff));
  const { problems, lastIndex } = await readSetAside(fileSystem, found);
  expect(problems[0]?.path).toBe(how === "missing" ? segments[2] : path);
  expect(lastIndex).toBe(42);
  await expect(restore()).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
});
