import { assert, groupNumber, type KeyValueStore, present, SeededRandom } from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore } from "@stratalog/base/testing";
import { crc32c } from "@stratalog/record-batch";
import type { GroupLog } from "../io/groups/group-log.ts";
import type { LogCopy } from "../io/copies/log-copy.ts";
import type { LogStore } from "../io/log-store.ts";
import {
  CRASH_DIRECTORY,
  CrashExaminer,
  ObservedKeyValue,
  openTightStore,
} from "./crash-examiner.ts";
import { compressLog } from "./compress-log.ts";
import { type CrashOutcome, type CrashRun, HARMLESS } from "./crash-run.ts";
import { dataFrame, nextPlace, plainFrame } from "./frames.ts";
import { MemoryFileSystem } from "./memory-file-system.ts";
import { StoreFixture } from "./store-fixture.ts";

const group = groupNumber(1);
const COPIED = { group, kind: "partition", replicaEpoch: 3 } as const;
const STATE = { type: "put", key: "state", value: new Uint8Array([1]) } as const;
const PIECE_BYTES = 700;
const SYNC_BYTES = 1_000;
/** What a crash may lose: the bytes between two commits and two syncs, a piece and a frame. */
const LOST_BYTES_MAX = 2_048 + SYNC_BYTES + PIECE_BYTES + 1_100;

/** Continues a copy from a source for as long as `goesOn` says, which is asked after each piece. */
export async function pullFrom(
  source: GroupLog,
  copy: LogCopy,
  goesOn: () => boolean = () => true,
  asFrames = false,
): Promise<void> {
  const { origin, extents } = await source.copySource.offer(copy.nextIndex, 0, asFrames);
  if (origin.firstIndex > copy.nextIndex) await copy.begin(origin);
  for (const extent of extents) {
    const sink = copy.receive(extent);
    for (let { position } = extent; position < extent.endPosition; position += PIECE_BYTES) {
      const endPosition = Math.min(extent.endPosition, position + PIECE_BYTES);
      await sink(await source.copySource.read({ ...extent, position, endPosition }))(SYNC_BYTES);
      if (!goesOn()) return;
    }
  }
}

/** A line for each frame of a log, with the term that the log's table has for it. */
export async function describeFrames(log: GroupLog): Promise<readonly string[]> {
  const lines: string[] = [];
  while (log.firstIndex + lines.length <= log.lastIndex) {
    const frames = await log.fetchFrames(log.firstIndex + lines.length, log.lastIndex + 1, 1 << 20);
    assert(frames !== "compacted" && frames.length > 0, "frames of the log");
    for (const { index, kind, baseOffset, payload } of frames) {
      lines.push(`${index} ${kind} ${log.term(index)} ${baseOffset} ${crc32c(payload)}`);
    }
  }
  return lines;
}

/** A log of `steps` committed frames of all sizes and several terms, the same for the same seed. */
async function sourceOf(run: CrashRun, segmentBytes: number): Promise<GroupLog> {
  const { seed, steps } = run;
  const fixture = await StoreFixture.open({ segmentBytes, indexIntervalBytes: 256 });
  const log = fixture.store.view(await fixture.group(group));
  const random = new SeededRandom(seed);
  for (let term = 1; log.lastIndex < steps;) {
    const isElection = random.below(6) === 0;
    const place = nextPlace(log, isElection ? ++term : term);
    const value = new Uint8Array(random.below(900)).fill(place.index);
    const frame = isElection ? plainFrame(place, "noop") : dataFrame(place, value, [place.index]);
    const hardState = { term, vote: 1, commit: place.index };
    await fixture.write([{ group, frames: [frame], hardState }]);
  }
  // The first call may only join a checkpoint that began before the last write.
  await fixture.store.checkpoint();
  await fixture.store.checkpoint();
  assert(log.segments().at(-1)?.lastIndex === steps, "the source has frames outside its segments");
  if (run.isCompressed !== true) return log;
  await compressLog(fixture.store, log);
  assert(log.compressionBacklogBytes === 0, "the source was not compressed");
  return log;
}

/** What the workload had reached at a crash. */
interface Reached {
  copiedBytes: number;
  isAdopted: boolean;
}

/** Finishes the copy on a recovered store; throws when anything is not as promised. */
async function finish(
  { store, keyValue }: { readonly store: LogStore; readonly keyValue: KeyValueStore },
  source: GroupLog,
  reached: Reached,
): Promise<void> {
  const isLog = store.group(group) !== undefined;
  assert(isLog || !reached.isAdopted, "an adopted copy is no log");
  const hasState = (await keyValue.get(STATE.key)) !== undefined;
  assert(isLog === hasState, "the log and its state were not stored together");
  if (!isLog) {
    await store.copies.fill(COPIED, async (copy) => {
      const lostBytes = reached.copiedBytes - copy.sizeBytes;
      assert(lostBytes <= LOST_BYTES_MAX, `${lostBytes} copied bytes are lost`);
      await pullFrom(source, copy);
      await copy.adopt({ logStartOffset: 0, alongWith: [STATE] });
    });
  }
  const log = present(store.group(group), "copied log");
  const [copied, original] = [await describeFrames(log), await describeFrames(source)];
  assert(copied.join() === original.join(), "the copy differs from its source");
  const { term, vote, commit } = log.hardState;
  assert(term === source.hardState.term && vote === 0 && commit === log.lastIndex, "hard state");
  assert(store.copies.list().length === 0, "a partial copy is left");
}

/**
 * Copies a log of `steps` frames, and crashes before every call that changes the disk and around
 * every write of the key-value store. The workload discards the copy of an earlier replica, is
 * interrupted, and resumes from a source with other segments. After each crash the copy is finished
 * and compared.
 */
export async function crashCopyEverywhere(run: CrashRun): Promise<CrashOutcome> {
  const factor = run.isCompressed === true ? 2 : 1;
  const first = await sourceOf(run, 3_000 * factor);
  const second = await sourceOf(run, 4_700 * factor);
  const fileSystem = new MemoryFileSystem();
  await fileSystem.makeDirectory(CRASH_DIRECTORY);
  await fileSystem.syncDirectory("/");
  const keyValue = new ObservedKeyValue(new MemoryKeyValueStore());
  const store = await openTightStore(fileSystem, keyValue, new ManualTime());
  // The WAL has a vote and a frame of a replica that was dropped.
  const old = await store.createGroup({ ...COPIED, replicaEpoch: 1 });
  const frames = [plainFrame(nextPlace(old, 99), "noop")];
  store.write([{ group, frames, hardState: { term: 99, vote: 7, commit: 0 } }], () => {});
  await store.dropGroup(group);
  run.sabotage?.(fileSystem);
  const reached: Reached = { copiedBytes: 0, isAdopted: false };
  const examiner = new CrashExaminer(
    () => {
      const atCrash = { ...reached };
      return (recovered) => finish(recovered, second, atCrash);
    },
    run.seed,
    run.density,
  );
  const live = { fileSystem, keyValue: keyValue.inner };
  let points = 0;
  fileSystem.observer = async (call) => {
    if (!HARMLESS.has(call.operation)) await examiner.examine(live, points++, call);
  };
  keyValue.observer = () => examiner.examine(live, points++);
  await store.copies.fill({ ...COPIED, replicaEpoch: 2 }, (copy) =>
    pullFrom(first, copy, () => copy.sizeBytes === 0),
  );
  const pullTo = (index: number, source: GroupLog, copy: LogCopy): Promise<void> =>
    pullFrom(source, copy, () => {
      reached.copiedBytes = copy.sizeBytes;
      return copy.nextIndex <= index;
    });
  await store.copies.fill(COPIED, (copy) => pullTo(run.steps / 2, first, copy));
  await store.copies.fill(COPIED, async (copy) => {
    await pullTo(run.steps, second, copy);
    await copy.adopt({ logStartOffset: 0, alongWith: [STATE] });
  });
  reached.isAdopted = true;
  await store.close();
  const { failures, states, tally } = examiner;
  return { failures, points, states, tally, counts: { copies: 1 } };
}
