// A producer that waits for each small record fills WAL files with the maximum number of batches.
import { expect, test } from "vitest";
import { walFileName } from "../../core/file-names.ts";
import { encodeWalBatch, WalBatch } from "../../core/wal-batch.ts";
import { WAL_ALIGNMENT_BYTES } from "../../core/wal-batch-header.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";
import { inspectLogs } from "../recovery/log-inspector.ts";

const LIFE = 1000;
/** The default size of a file. */
const FILE_BYTES = 64 * 1024 * 1024;

/** A WAL file full of the smallest batches, all of them checkpointed. */
function fullFile(): Uint8Array {
  const bytes = new Uint8Array(FILE_BYTES);
  const place = {
    fileNumber: LIFE,
    syncedThrough: 0,
    replayFrom: 1,
    head: undefined,
    isSeal: false,
  };
  const [header = bytes] = encodeWalBatch(new WalBatch(1), place).parts;
  for (let at = 0; at < bytes.length; at += WAL_ALIGNMENT_BYTES) bytes.set(header, at);
  return bytes;
}

test("a directory with a WAL file full of small batches can be inspected and opened", async () => {
  const before = await StoreFixture.open();
  const group = await before.group(1);
  await before.appendData(group, 5);
  await before.store.close();
  const disk = before.disk();
  const path = `${FIXTURE_DIRECTORY}/wal/${walFileName(LIFE)}`;
  const file = await disk.fileSystem.open(path, "create");
  await file.write([fullFile()], 0);
  const { wal } = await inspectLogs({ ...disk, directory: FIXTURE_DIRECTORY });
  expect(wal.at(-1)?.batches).toBe(FILE_BYTES / WAL_ALIGNMENT_BYTES);
  const { store } = await StoreFixture.open({}, disk);
  expect(store.view(group).lastIndex).toBe(5);
});

test("a start opens each file a few times, however many batches are in it", async () => {
  const before = await StoreFixture.open({ walFileBytes: 1024 * 1024 });
  const group = await before.group(1);
  await before.appendData(group, 500, 10);
  const disk = before.disk();
  let openCount = 0;
  disk.fileSystem.observer = ({ operation, path }) => {
    if (operation === "open" && path.endsWith(".wal")) openCount++;
  };
  const { store } = await StoreFixture.open({}, disk);
  expect(store.view(group).lastIndex).toBe(500);
  expect(openCount).toBeLessThan(20);
});
