import type { KeyValueStore } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import {
  groupDirectoryName,
  parseSegmentFileName,
  segmentFileName,
  walFileName,
} from "../../core/file-names.ts";
import type { Frame } from "../../core/frame.ts";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import { placeSegments } from "../../core/placement.ts";
import { judgeWal } from "../../core/wal-verdict.ts";
import type { FileSystem } from "../../ports/file-system.ts";
import { readCheckpoints } from "../wal/checkpoint-store.ts";
import type { HandleCache } from "../files/handle-cache.ts";
import type {
  LogHole,
  LogProblem,
  SegmentReport,
  GroupReport,
  WalFileReport,
  LogReport,
} from "./log-report.ts";
import { planGroups } from "./replay-plans.ts";
import { readWhole, SegmentInspector } from "./segment-inspector.ts";
import { WalFiles } from "../wal/wal-files.ts";
import { decodeMark, MARK_FILE } from "../wal/wal-mark.ts";
import { BatchContent, findBatches, type StoredBatch } from "../wal/wal-reader.ts";

/** Input of `inspectLogs`, which changes neither files nor keys. */
export interface InspectOptions {
  readonly fileSystem: FileSystem;
  readonly keyValue: KeyValueStore;
  readonly directory: string;
  /** Called for every intact frame of the segments, in order within a group. */
  readonly onFrame?: (frame: Frame, group: GroupDescriptor) => void;
}

/** The first offset of each group's log, by the group's number, as of its last checkpoint. */
export async function readLogStarts(keyValue: KeyValueStore): Promise<ReadonlyMap<number, number>> {
  const { groups } = await readCheckpoints(keyValue);
  return new Map([...groups].map(([group, { logStartOffset }]) => [group, logStartOffset]));
}

/**
 * Verifies every checksum and invariant of a log store's directory. No broker may have it open.
 * Bytes of a segment above its synced size are skipped: a start takes them from the WAL.
 */
export async function inspectLogs(options: InspectOptions): Promise<LogReport> {
  const { fileSystem, keyValue, directory } = options;
  const problems: LogProblem[] = [];
  const stored = await readCheckpoints(keyValue);
  const { wal, found } = await inspectWal(fileSystem, `${directory}/wal`);
  const markPath = `${directory}/wal/${MARK_FILE}`;
  const mark = (await fileSystem.exists(markPath)) ? await readWhole(fileSystem, markPath) : [];
  const checkpoint = stored.wal ?? { replayFrom: 1, syncedThrough: 0 };
  const verdict = judgeWal(found, {
    checkpoint,
    markedThrough: decodeMark(Uint8Array.from(mark)),
    checkpointedThrough: 0,
  });
  if (verdict.damage !== undefined) {
    problems.push({ path: `${directory}/wal`, position: 0, message: verdict.damage });
  }
  for (const batch of found) {
    const { header, position, path, brokenEntries } = batch;
    if (header.batch > verdict.durableThrough || header.batch < checkpoint.replayFrom) continue;
    if (batch.isTableIntact && brokenEntries.length === 0) continue;
    problems.push({ path, position, message: `batch ${header.batch} fails its checksums` });
  }
  const { plans } = await planGroups(stored, verdict, found, (batch) =>
    BatchContent.read(readOnlyHandles(fileSystem), batch, "records"),
  );
  const groups: GroupReport[] = [];
  for (const { synced, placements, isDropped, reset, cutIndex } of plans) {
    if (isDropped) continue;
    const { descriptor, firstIndex, lastIndex, logStartOffset } = synced;
    const { group, replicaEpoch } = descriptor;
    const folder = `${directory}/groups/${groupDirectoryName(group, replicaEpoch)}`;
    if (synced.damage !== undefined) {
      problems.push({ path: folder, position: 0, message: synced.damage });
    }
    const segmentInfos = placeSegments(stored.segments.get(group) ?? [], placements);
    const holes: LogHole[] = [];
    const inspector = new SegmentInspector({ ...options, folder, descriptor, problems, holes });
    const segments: SegmentReport[] = [];
    let nextIndex = firstIndex;
    // A truncation or reset in the WAL may have cut or removed files already.
    const keptIndex = reset === undefined ? cutIndex : -1;
    for (const each of segmentInfos.filter(({ baseIndex }) => baseIndex <= keptIndex)) {
      if (each.baseIndex !== nextIndex) {
        const path = `${folder}/${segmentFileName(each.baseIndex, "seg", each.generation)}`;
        problems.push({ path, position: 0, message: `no segment holds index ${nextIndex}` });
        const fromOffset = segments.at(-1)?.nextOffset ?? synced.firstOffset;
        holes.push({ fromOffset, toOffset: each.baseOffset });
      }
      nextIndex = each.lastIndex + 1;
      segments.push(await inspector.inspect(each, keptIndex));
    }
    await checkFolder({ fileSystem, folder, segmentInfos, problems });
    groups.push({ descriptor, firstIndex, lastIndex, logStartOffset, segments, holes });
  }
  // A seal has no records to replay.
  const batchesToReplay = verdict.replay.filter(({ header }) => !header.isSeal).length;
  return { groups, wal, batchesToReplay, problems };
}

/**
 * Reports a folder that is missing although the checkpoint lists segments, or that has segments
 * although the checkpoint lists none. Unlisted segments beside listed ones are normal: the WAL
 * still has their frames.
 */
async function checkFolder(work: {
  readonly fileSystem: FileSystem;
  readonly folder: string;
  readonly segmentInfos: readonly SegmentInfo[];
  readonly problems: LogProblem[];
}): Promise<void> {
  const { fileSystem, folder, segmentInfos, problems } = work;
  if (!(await fileSystem.exists(folder))) {
    if (segmentInfos.length > 0)
      problems.push({ path: folder, position: 0, message: "is missing" });
    return;
  }
  if (segmentInfos.length > 0) return;
  const names = await fileSystem.list(folder);
  if (!names.some((name) => parseSegmentFileName(name) !== undefined)) return;
  const message = "has segments that no checkpoint knows; a start takes their frames from the WAL";
  problems.push({ path: folder, position: 0, message });
}

/** Opens a file for each read, so that the directory need not be writable. */
function readOnlyHandles(fileSystem: FileSystem): Pick<HandleCache, "read"> {
  return {
    async read(path, work) {
      const handle = await fileSystem.open(path, "read");
      try {
        return await work(handle);
      } finally {
        await handle.close();
      }
    },
  };
}

async function inspectWal(
  fileSystem: FileSystem,
  directory: string,
): Promise<{ readonly wal: readonly WalFileReport[]; readonly found: readonly StoredBatch[] }> {
  const wal: WalFileReport[] = [];
  const all: StoredBatch[] = [];
  for (const fileNumber of await WalFiles.listFileNumbers(fileSystem, directory)) {
    const path = `${directory}/${walFileName(fileNumber)}`;
    const found = await findBatches(fileSystem, path, fileNumber);
    wal.push({
      path,
      firstBatch: found[0]?.header.batch,
      lastBatch: found.at(-1)?.header.batch,
      batches: found.length,
      isSealed: found.at(-1)?.header.isSeal === true,
    });
    for (const batch of found) all.push(batch);
  }
  return { wal, found: all };
}
