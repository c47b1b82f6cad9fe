import { CodedError, type KeyValueChange } from "@stratalog/base";
import type { GroupCheckpoint, SegmentInfo } from "../../core/checkpoint-format.ts";
import { payloadIsIntact } from "../../core/frame-codec.ts";
import type { GroupPlan, ReplayRun } from "../../core/group-replay.ts";
import { LogShape } from "../../core/log-shape.ts";
import { placeSegments } from "../../core/placement.ts";
import { deleteGroup } from "../wal/checkpoint-store.ts";
import {
  type GroupEntry,
  groupDirectory,
  openGroupEntry,
  segmentContext,
  type StoreDependencies,
} from "../groups/group-entry.ts";
import { SalvageIndex } from "../range-repair/salvage-index.ts";
import type { Segment, VerifiedFile } from "../segments/segment.ts";
import { SegmentSet } from "../segments/segment-set.ts";
import { setAsideIfMarked } from "./set-aside.ts";

const VERIFY_BLOCK_BYTES = 1024 * 1024;

/** A group during recovery: its segments are cut, the entries of the WAL are not yet appended. */
export interface RecoveringGroup {
  readonly entry: GroupEntry;
  readonly runs: readonly ReplayRun[];
}

/**
 * Verifies the segments that a plan keeps and cuts them where the plan says. Rejects with
 * STORAGE_DAMAGED, before anything is changed, when a file is missing or another segment's, or
 * when a plain one is too short.
 */
export async function cutGroup(
  deps: StoreDependencies,
  plan: GroupPlan,
  segmentInfos: readonly SegmentInfo[],
): Promise<RecoveringGroup> {
  const { synced: checkpoint } = plan;
  const context = segmentContext(deps, checkpoint.descriptor);
  const segments = new SegmentSet(context, placeSegments(segmentInfos, plan.placements));
  segments.supersede(segmentInfos);
  // After a reset (a snapshot replaced the log) no segment is kept.
  const cutFrom = plan.reset === undefined ? plan.cutIndex + 1 : 0;
  const kept = segments.list.filter((segment) => segment.info.baseIndex < cutFrom);
  if (kept.length === 0) await context.fileSystem.makeDirectory(context.directory);
  const anyTerm = { termAt: () => undefined, admit: () => Promise.resolve() };
  const salvageIndexOf = (segment: Segment) => SalvageIndex.take(context, segment, anyTerm);
  const files = await verifyKept(plan, kept, salvageIndexOf).catch((error: unknown) => {
    // A later file of the same name must not get the handle of this one.
    for (const segment of kept) segment.close();
    throw error;
  });
  await segments.removeFrom(cutFrom);
  await segments.removeUnknownFiles();
  await cutKept({ plan, segments, kept, files });
  const open = (start: GroupCheckpoint): GroupEntry => {
    const entry = openGroupEntry(deps, start, segments, context);
    // Their repair begins with the replica, and does not wait for a read or the scrub.
    for (const [{ info }, { isDamaged }] of files) {
      if (isDamaged) entry.state.damagedSegments.add(info.baseIndex);
    }
    return entry;
  };
  if (plan.isCurrent && !segments.hasChanges) {
    const entry = open(checkpoint);
    entry.writer.durableCheckpoint = checkpoint;
    return { entry, runs: [] };
  }
  const bounds = new LogShape(checkpoint.descriptor.group, checkpoint);
  if (plan.reset !== undefined) bounds.reset(plan.reset);
  else if (plan.cutIndex < bounds.lastIndex) bounds.truncateSuffix(cutFrom, plan.cutOffset);
  bounds.membership = plan.membership;
  const start: GroupCheckpoint = {
    ...checkpoint,
    ...bounds.bounds(),
    logStartOffset: Math.max(checkpoint.logStartOffset, plan.reset?.nextOffset ?? 0),
    hardState: plan.hardState,
  };
  const entry = open(start);
  entry.writer.markForCheckpoint();
  return { entry, runs: plan.runs };
}

/**
 * Removes the files of an unfinished copy of another broker's log, or of a group whose DROP record
 * is durable; returns the changes that remove its keys.
 */
export async function finishDrop(
  { settings }: StoreDependencies,
  { descriptor }: Pick<GroupCheckpoint, "descriptor">,
): Promise<readonly KeyValueChange[]> {
  const path = groupDirectory(settings, descriptor);
  await setAsideIfMarked(settings, path);
  // An earlier attempt may have removed the directory and then failed to sync the removal. A second
  // sync alone would write nothing, so the directory is created and removed again.
  await settings.fileSystem.makeDirectory(path);
  await settings.fileSystem.removeDirectory(path);
  // Without this sync the directory could reappear after a power cut. The next start would refuse
  // it, because it has no checkpoint.
  await settings.fileSystem.syncDirectory(`${settings.directory}/groups`);
  return deleteGroup(settings.keyValue, descriptor.group);
}

function damagedGroup(plan: GroupPlan, reason: string): CodedError {
  const { group } = plan.checkpoint.descriptor;
  return new CodedError("STORAGE_DAMAGED", `group ${group}: ${reason}`, { details: { group } });
}

/** Verifies that the kept segments are complete and without a gap. */
async function verifyKept(
  plan: GroupPlan,
  kept: readonly Segment[],
  salvageIndexOf: (segment: Segment) => Promise<SalvageIndex>,
): Promise<ReadonlyMap<Segment, VerifiedFile>> {
  const { firstIndex } = plan.synced;
  const lastIndex = plan.reset === undefined ? plan.cutIndex : firstIndex - 1;
  const files = new Map<Segment, VerifiedFile>();
  let nextIndex = firstIndex;
  for (const segment of kept) {
    const { baseIndex, sizeBytes, lastIndex: segmentLast } = segment.info;
    if (baseIndex !== nextIndex) {
      throw damagedGroup(plan, `no segment holds index ${nextIndex}`);
    }
    const file = await segment.verify();
    const onDisk = file.plainBytes;
    const isCut = segmentLast > lastIndex;
    if (onDisk < sizeBytes && !isCut) {
      throw damagedGroup(plan, `${segment.path} ends at byte ${onDisk}, ${sizeBytes} were synced`);
    }
    await verifyPlaced(plan, segment, onDisk).catch(async (error: unknown) => {
      if (CodedError.from(error).code !== "STORAGE_DAMAGED") throw error;
      // The scan may have begun among older frames, whose damage can be repaired later.
      await verifyPlaced(plan, await salvageIndexOf(segment), onDisk);
    });
    files.set(segment, file);
    nextIndex = segmentLast + 1;
  }
  if (nextIndex <= lastIndex) throw damagedGroup(plan, `no segment holds index ${nextIndex}`);
  return files;
}

/** Compares the frames above the checkpoint with their headers in the WAL, to find damage now. */
async function verifyPlaced(
  plan: GroupPlan,
  segment: Pick<Segment, "info" | "path" | "scanFrom">,
  fileBytes: number,
): Promise<void> {
  const { baseIndex, lastIndex } = segment.info;
  const headers = plan.placed.filter(({ index }) => index >= baseIndex && index <= lastIndex);
  if (headers[0] === undefined) return;
  let matched = 0;
  const reading = { blockBytes: VERIFY_BLOCK_BYTES, fileBytes };
  await segment.scanFrom({ by: "index", index: headers[0].index }, reading, (frame) => {
    const header = headers[matched];
    const isNext = frame.index === header?.index && frame.term === header.term;
    if (isNext && payloadIsIntact(header, frame.payload)) matched++;
    return matched < headers.length;
  });
  const missing = headers[matched];
  if (missing === undefined) return;
  throw damagedGroup(plan, `${segment.path} lacks the frame ${missing.index} that the WAL names`);
}

/** Cuts the bytes above the plan's point: a segment's bytes count only up to the checkpoint. */
async function cutKept(work: {
  readonly plan: GroupPlan;
  readonly segments: SegmentSet;
  readonly kept: readonly Segment[];
  readonly files: ReadonlyMap<Segment, VerifiedFile>;
}): Promise<void> {
  const { plan, segments, kept, files } = work;
  if (plan.reset !== undefined) return;
  for (const segment of kept) {
    const onDisk = files.get(segment)?.plainBytes ?? 0;
    if (segment.info.lastIndex > plan.cutIndex) {
      const cutOffset = await segments.cut(segment, plan.cutIndex + 1, onDisk);
      if (cutOffset !== plan.cutOffset) {
        throw damagedGroup(plan, `cut at offset ${cutOffset}, the WAL has ${plan.cutOffset}`);
      }
    } else if (onDisk > segment.info.sizeBytes) {
      await segments.cutToCheckpoint(segment);
    }
  }
}
