import { type GroupNumber, Semaphore } from "@stratalog/base";
import type { GroupCheckpoint, SegmentInfo } from "../../core/checkpoint-format.ts";
import { groupDirectoryName } from "../../core/file-names.ts";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import { GroupState } from "../../core/group-state.ts";
import type { TailBudget } from "../../core/tail-budget.ts";
import { GroupLog } from "./group-log.ts";
import { type DurablePoint, GroupWriter } from "./group-writer.ts";
import { DamageWatch, type RepairableStore } from "../range-repair/damage-watch.ts";
import type { SegmentContext, SegmentResources } from "../segments/segment-context.ts";
import { SegmentSet } from "../segments/segment-set.ts";
import type { LogStoreSettings } from "../store-options.ts";

/**
 * Size of a state machine's segments. They are small, because snapshots allow the removal of whole
 * segments only.
 */
const STATE_MACHINE_SEGMENT_BYTES = 16 * 1024 * 1024;
/** A segment is sealed when its index has this many rows: 6 MiB at 24 bytes a row. */
const INDEX_ROWS_MAX = 262_144;

/** The objects that make up one Raft group's open log. */
export interface GroupEntry {
  readonly descriptor: GroupDescriptor;
  readonly directory: string;
  readonly state: GroupState;
  readonly segments: SegmentSet;
  readonly writer: GroupWriter;
  readonly log: GroupLog;
  readonly damage: DamageWatch;
  /** Compaction, repairs and compression all replace segments, so they take turns. */
  readonly rewrites: Semaphore;
  /** The group is being dropped: it accepts no writes, but recovery still needs its WAL records. */
  isDropped: boolean;
}

/** What all groups of a store share. */
export interface StoreDependencies extends RepairableStore {
  readonly resources: SegmentResources;
  readonly budget: TailBudget;
  readonly durable: DurablePoint;
  /** Called once per group when a reader finds its segments damaged. */
  handleDamage(group: GroupNumber, reason: string): void;
  /** Has a group flushed within `flushMs`, even if it has no new frames. */
  flushSoon: (entry: GroupEntry) => void;
}

/** Directory of a group's files. */
export function groupDirectory(settings: LogStoreSettings, descriptor: GroupDescriptor): string {
  const name = groupDirectoryName(descriptor.group, descriptor.replicaEpoch);
  return `${settings.directory}/groups/${name}`;
}

/** Creates a group's entry; does no I/O. */
export function openGroupEntry(
  deps: StoreDependencies,
  checkpoint: GroupCheckpoint,
  segments: SegmentSet,
  context: SegmentContext,
): GroupEntry {
  const { descriptor } = checkpoint;
  const state = new GroupState(checkpoint, deps.budget);
  const onDamage = (reason: string): void => {
    if (state.damage !== undefined) return;
    state.damage = reason;
    // The next checkpoint must store the damage, so that it survives a restart.
    writer.markForCheckpoint();
    deps.handleDamage(descriptor.group, reason);
  };
  const writer = new GroupWriter({ descriptor, state, segments, durable: deps.durable, onDamage });
  const shared = { descriptor, state, segments, writer };
  const damage = new DamageWatch({
    ...shared,
    store: deps,
    isPartition: descriptor.kind === "partition",
    onDamage,
    isDropped: () => entry.isDropped,
  });
  const entry: GroupEntry = {
    ...shared,
    directory: context.directory,
    log: new GroupLog({
      ...shared,
      context,
      damage,
      onDamage,
      flushSoon: () => deps.flushSoon(entry),
    }),
    damage,
    rewrites: new Semaphore(1),
    isDropped: false,
  };
  return entry;
}

/** What the segments of a group share. */
export function segmentContext(
  deps: StoreDependencies,
  descriptor: GroupDescriptor,
): SegmentContext {
  const { segmentMs, segmentBytesMin, segmentBytes: partitionBytes } = deps.settings;
  const isPartition = descriptor.kind === "partition";
  const segmentBytes = isPartition ? partitionBytes : STATE_MACHINE_SEGMENT_BYTES;
  return {
    group: descriptor.group,
    replicaEpoch: descriptor.replicaEpoch,
    directory: groupDirectory(deps.settings, descriptor),
    limits: {
      segmentBytes,
      segmentBytesMin,
      segmentMs,
      smallSegmentMs: 0,
      indexRowsMax: INDEX_ROWS_MAX,
    },
    ...deps.resources,
  };
}

/** Creates an entry for a new group, which is empty or has segments copied from another broker. */
export function newGroupEntry(
  deps: StoreDependencies,
  checkpoint: GroupCheckpoint,
  segmentInfos: readonly SegmentInfo[] = [],
): GroupEntry {
  const context = segmentContext(deps, checkpoint.descriptor);
  return openGroupEntry(deps, checkpoint, new SegmentSet(context, segmentInfos), context);
}
