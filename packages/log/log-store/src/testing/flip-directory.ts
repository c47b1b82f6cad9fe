import {
  assert,
  CodedError,
  groupNumber,
  type KeyValueStore,
  present,
  silentLogger,
} from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { blockCodec } from "@stratalog/record-batch";
import type { Frame } from "../core/frame.ts";
import type { GroupLog } from "../io/groups/group-log.ts";
import { LogStore } from "../io/log-store.ts";
import type { FileSystem } from "../ports/file-system.ts";
import { compressLog } from "./compress-log.ts";
import { dataFrame, nextPlace, plainFrame } from "./frames.ts";
import { MemoryFileSystem } from "./memory-file-system.ts";

const GROUPS = [groupNumber(1), groupNumber(2)];
const COMPRESSED_GROUP = groupNumber(3);
const ROUNDS = 40;
const CHECKPOINT_ROUND = 15;
/** The mark of the last batch is written within this time. */
const MARK_MS_MAX = 20;

/** How the process ended. */
export type FlipEnding = "closed" | "killed";

/** Opens the small directory for bit flips. */
export function openFlipStore(
  fileSystem: FileSystem,
  keyValue: KeyValueStore,
  time = new ManualTime(),
): Promise<LogStore> {
  return LogStore.open({
    fileSystem,
    keyValue,
    clock: time,
    timers: time,
    logger: silentLogger,
    directory: "/data",
    walFileBytes: 8 * 1024,
    walFilesMax: 2,
    walBypassBytes: 200,
    segmentBytes: 3 * 1024,
    indexIntervalBytes: 512,
    indexLagBytes: 0,
    flushBytes: 1024,
    onFatal: (error) => {
      throw error;
    },
  });
}

/** Writes the next frame of both groups. */
export async function writeFlipRound(store: LogStore, round: number): Promise<void> {
  const writes = GROUPS.map((group) => {
    const log = store.view(group);
    const place = nextPlace(log, 1 + Math.floor(round / 20));
    // Every third frame of the first group bypasses the WAL, its last one among them.
    const isLarge = group === GROUPS[0] && round % 3 === 0;
    const value = new Uint8Array(isLarge ? 150 : 100).fill(round);
    const isPlain = round % 10 === 0;
    const frame: Frame = isPlain ? plainFrame(place, "noop") : dataFrame(place, value, [round]);
    // The commit hint lags behind the acknowledged frames, as usual.
    const commit = Math.max(0, round - 3);
    return { group, frames: [frame], hardState: { term: place.term, vote: 3, commit } };
  });
  await new Promise<void>((resolve) => store.write(writes, resolve));
}

/** Adds a group with a compressed segment of two blocks. */
async function addCompressedGroup(store: LogStore): Promise<void> {
  const group = COMPRESSED_GROUP;
  const log = await store.createGroup({ group, kind: "partition", replicaEpoch: 1 });
  log.segmentBytes = 100_000;
  const frames = Array.from({ length: 5 }, (_, at) =>
    dataFrame({ term: 1, index: at + 1, baseOffset: at }, new Uint8Array(15_000).fill(at), [
      at * 10,
    ]),
  );
  const hardState = { term: 1, vote: 3, commit: frames.length };
  await new Promise<void>((resolve) => store.write([{ group, frames, hardState }], resolve));
  await store.openEraser(group).seal(Infinity);
  await compressLog(store, log);
  assert(log.storedBytes < log.sizeBytes, "the segment was not compressed");
}

/** The batches that a client gets which opens blocks itself, and does not verify them. */
async function describeBatches(log: GroupLog): Promise<string> {
  let text = "";
  for (let fromOffset = 0; fromOffset < log.nextOffset;) {
    const range = { fromOffset, endOffset: log.nextOffset, maxBytes: 1, readerChecks: true };
    const read = await log.readBatches({ ...range, compressedBelow: Infinity });
    if (read.kind !== "batches" || read.bytes === 0) throw new Error(`nothing at ${fromOffset}`);
    const [block] = read.compressed?.blocks ?? [];
    text += hexOf(
      present(block ? blockCodec.decompress(block, read.bytes) : read.batches[0], "bytes"),
    );
    fromOffset = read.nextOffset;
  }
  return text;
}

/**
 * The complete content of a store as text. Rejects with STORAGE_DAMAGED when a group is damaged.
 */
export async function flipContents(store: LogStore): Promise<string> {
  const lines: string[] = [];
  for (const found of store.groups()) {
    if (found.reason !== undefined) throw new CodedError("STORAGE_DAMAGED", found.reason);
  }
  const compressed = store.group(COMPRESSED_GROUP);
  if (compressed !== undefined) lines.push(await describeBatches(compressed));
  for (const group of compressed === undefined ? GROUPS : [...GROUPS, COMPRESSED_GROUP]) {
    const log = store.group(group);
    if (log === undefined) throw new Error(`group ${group} is gone`);
    const { lastIndex, nextOffset, hardState } = log;
    lines.push(JSON.stringify({ lastIndex, nextOffset, hardState }));
    for (let index = log.firstIndex; index <= lastIndex;) {
      const frames = await log.fetchFrames(index, lastIndex + 1, 2000);
      if (frames === "compacted" || frames.length === 0) throw new Error(`nothing at ${index}`);
      lines.push(
        ...frames.map((frame) => `${frame.index} ${log.term(frame.index)} ${hexOf(frame.payload)}`),
      );
      index += frames.length;
    }
    lines.push(JSON.stringify(await log.findByTimestamp(25, nextOffset)));
  }
  return lines.join("\n");
}

/** A small directory with segments, indexes and a WAL, and its content. */
export async function makeFlipDirectory(
  ending: FlipEnding,
  keyValue: KeyValueStore,
  { hasCompressedGroup = false } = {},
): Promise<{ readonly fileSystem: MemoryFileSystem; readonly expected: string }> {
  const fileSystem = new MemoryFileSystem();
  await fileSystem.makeDirectory("/data");
  const time = new ManualTime();
  const store = await openFlipStore(fileSystem, keyValue, time);
  for (const group of GROUPS) {
    await store.createGroup({ group, kind: "partition", replicaEpoch: 1 });
  }
  if (hasCompressedGroup) await addCompressedGroup(store);
  for (let round = 0; round < ROUNDS; round++) {
    await writeFlipRound(store, round);
    if (round === CHECKPOINT_ROUND) await store.checkpoint();
  }
  const expected = await flipContents(store);
  if (ending === "closed") await store.close();
  else await time.advanceAsync(MARK_MS_MAX);
  return { fileSystem: fileSystem.afterKill(), expected };
}

/** Result of one flip. `wrong` must never occur. */
export type FlipOutcome =
  | { readonly result: "served" }
  | { readonly result: "refused"; readonly message: string }
  | { readonly result: "wrong"; readonly message: string };

/** Opens a damaged directory, reads everything and compares. */
export async function judgeFlip(
  fileSystem: FileSystem,
  keyValue: KeyValueStore,
  expected: string,
): Promise<FlipOutcome> {
  try {
    const found = await flipContents(await openFlipStore(fileSystem, keyValue));
    if (found === expected) return { result: "served" };
    return { result: "wrong", message: "served something else" };
  } catch (error) {
    const isRefusal = CodedError.is(error) && error.code === "STORAGE_DAMAGED";
    if (isRefusal) return { result: "refused", message: error.message };
    return { result: "wrong", message: String(error) };
  }
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}
