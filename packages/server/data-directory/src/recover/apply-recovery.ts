import type { SlowClock } from "@stratalog/archive";
import {
  CodedError,
  CONTROLLER_GROUP,
  type KeyValueStore,
  present,
  replicaNumber,
} from "@stratalog/base";
import {
  CONTROLLER_PREFIX,
  saveFormationRecord,
  STORED_METADATA_PREFIX,
} from "@stratalog/controller";
import { snapshotPrefix } from "@stratalog/coordinators";
import type { GroupDescriptor, LogStore } from "@stratalog/log-store";
import { BASE_LEVEL, metadataFormat } from "@stratalog/metadata";
import { forceMembership } from "@stratalog/raft-host";
import { StateSnapshotStore } from "@stratalog/state-machine";
import { forgetState } from "../directory/forget-state.ts";
import { inheritClocks } from "../directory/saved-clock.ts";
import { ArchiveDownload } from "../restore/archive-download.ts";
import type { ArchiveSource } from "../restore/survey-archive.ts";
import { rewindCoordinator } from "./coordinator-state.ts";
import type { PlannedGroup, RecoveryPlan } from "./recovery-plan.ts";
import { copySetAside } from "./set-aside-copies.ts";
import type { StoppedDirectory } from "./stopped-directory.ts";

/** Prepares what these directories take from the archive. Throws if that needs a missing store. */
export function downloadFor(
  plan: RecoveryPlan,
  local: readonly StoppedDirectory[],
  source: ArchiveSource | undefined,
): ArchiveDownload {
  const brokers = new Set<number | undefined>(local.map((one) => one.directory.identity.brokerId));
  const own = plan.groups.filter(
    ({ restart, remains }) => brokers.has(restart?.replica.brokerId) && remains.best === undefined,
  );
  const bytes = own.reduce((sum, { archived }) => sum + (archived?.downloadBytes ?? 0), 0);
  if (source === undefined && (bytes > 0 || own.some(({ backup }) => backup !== undefined))) {
    throw new CodedError(
      "INVALID_REQUEST",
      "the plan needs records from the archive: give --from too",
    );
  }
  const nowMs = Math.floor(local[0]?.clock.wallMs() ?? 0);
  return new ArchiveDownload(source, bytes, { nowMs, slowClocks: slowClocksOf(plan) });
}

function slowClocksOf({ surveys }: RecoveryPlan): readonly SlowClock[] {
  return surveys.flatMap(({ archive }) => archive?.slowClocks ?? []);
}

/**
 * Rewrites one data directory according to the plan for a cluster that has lost its majority. Every
 * step is safe to repeat as long as the broker has not been started. No log is deleted: those that
 * the plan does not keep are set aside (renamed).
 */
export async function applyRecovery(
  stopped: StoppedDirectory,
  plan: RecoveryPlan,
  download: ArchiveDownload,
): Promise<void> {
  const { directory } = stopped;
  const { clusterId, formerClusterId, image } = plan;
  const { featureLevel } = image;
  // Older metadata migrates at the first start, but the files are written in today's forms already.
  await directory.raiseFeatureLevel(Math.max(featureLevel, BASE_LEVEL));
  await inheritClocks(directory.keyValue, slowClocksOf(plan), Math.floor(stopped.clock.wallMs()));
  await setOthersAside(stopped, plan);
  for (const group of plan.groups) {
    if (group.restart?.replica.brokerId !== directory.identity.brokerId) continue;
    await restartGroup(stopped, group, plan, download);
  }
  await saveImage(directory.keyValue, STORED_METADATA_PREFIX, { ...plan, term: 0 });
  const voters = plan.surveys
    .filter(({ brokerId }) => brokerId === image.controller.replicas[0]?.brokerId)
    .map(({ brokerId, directoryId }) => ({ brokerId, directoryId }));
  await saveFormationRecord(directory.keyValue, {
    clusterId,
    formerClusterId,
    voters,
    featureLevel,
  });
  await directory.changeCluster(clusterId);
}

/**
 * Sets aside the logs that the plan does not keep. A group that restarts with one voter keeps only
 * that voter's log: the others may have entries which it lacks.
 */
async function setOthersAside(
  { directory, logs }: StoppedDirectory,
  plan: RecoveryPlan,
): Promise<void> {
  const { keyValue, identity } = directory;
  const planned = new Map(plan.groups.map((each) => [each.group, each]));
  const goesOn = ({ group, replicaEpoch }: GroupDescriptor): boolean => {
    const voter = planned.get(group)?.restart?.replica;
    if (voter === undefined) return planned.has(group);
    return voter.brokerId === identity.brokerId && voter.replicaEpoch === replicaEpoch;
  };
  await new StateSnapshotStore(keyValue, CONTROLLER_PREFIX).clear();
  for (const { group, descriptor } of logs.groups()) {
    if (goesOn(descriptor)) continue;
    await forgetState(directory, descriptor);
    await logs.dropGroup(group, { setAside: true });
  }
  // Logs that were set aside are normally deleted later. Those of a partition that may have lost
  // records are kept, because even a damaged log may hold the last copy of them.
  await logs.keepSetAside(({ group }) => {
    const each = planned.get(group);
    return each?.topic?.kind === "clients" && !each.remains.isComplete;
  });
}

/** Makes this directory's replica the only voter of its Raft group, in the plan's new term. */
async function restartGroup(
  stopped: StoppedDirectory,
  planned: PlannedGroup,
  plan: RecoveryPlan,
  download: ArchiveDownload,
): Promise<void> {
  const { directory, logs } = stopped;
  const { group, topic, archived, backup } = planned;
  const { index, revision } = plan;
  const { replica, term } = present(planned.restart, "the group's voter");
  const descriptor = newDescriptor(planned, replica.replicaEpoch);
  const source = planned.remains.best?.setAside;
  if (topic !== undefined && source !== undefined) {
    await copySetAside(stopped, source, descriptor, { topic, archived });
  } else if (topic !== undefined && archived !== undefined) {
    await download.partition(stopped, descriptor, topic, archived);
  }
  const log = await logs.createGroup(descriptor);
  const hardState = { term, vote: 0, commit: log.hardState.commit };
  await write(logs, { group, frames: [], hardState });
  if (backup !== undefined && log.lastIndex === 0) {
    const snapshots = new StateSnapshotStore(directory.keyValue, snapshotPrefix(group));
    await snapshots.save({ index: 1, term, data: await download.groups(backup) });
    const reset = { index: 1, term, nextOffset: 0 };
    await write(logs, { group, frames: [], reset, hardState: { ...hardState, commit: 1 } });
  }
  // A coordinator's offsets must not stay beyond the ends of partitions that have lost records.
  if (topic?.kind === "coordinator") await rewindCoordinator(stopped, descriptor, plan.endOffsets);
  // The controller begins a new log, from a snapshot of the planned metadata.
  if (group === CONTROLLER_GROUP) {
    await saveImage(directory.keyValue, CONTROLLER_PREFIX, { ...plan, term });
    const reset = log.lastIndex < index && { reset: { index, term, nextOffset: 0 } };
    await write(logs, { group, frames: [], ...reset, hardState: { ...hardState, commit: index } });
  }
  await forceMembership(logs, group, { voter: replicaNumber(replica), revision });
}

function newDescriptor(
  { group, address, topic }: PlannedGroup,
  replicaEpoch: number,
): GroupDescriptor {
  if (address.type === "controller") return { group, kind: "controller", replicaEpoch };
  const { topicId, name, kind } = present(topic, "the partition's topic");
  const place = { topicId, topic: name, partition: address.partition };
  return { group, kind: kind === "clients" ? "partition" : kind, ...place, replicaEpoch };
}

async function saveImage(
  store: KeyValueStore,
  prefix: string,
  { image, index, term }: RecoveryPlan & { readonly term: number },
): Promise<void> {
  const snapshots = new StateSnapshotStore(store, prefix);
  await snapshots.clear();
  await snapshots.save({ index, term, data: metadataFormat.encodeSnapshot(image) });
}

function write(logs: LogStore, change: Parameters<LogStore["write"]>[0][number]): Promise<void> {
  return new Promise((resolve) => {
    logs.write([change], resolve);
  });
}
