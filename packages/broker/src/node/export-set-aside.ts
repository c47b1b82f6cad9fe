import type { KeyValueStore } from "@stratalog/base";
import { loadImage, STORED_METADATA_PREFIX } from "@stratalog/controller";
import {
  type FileSystem,
  type Frame,
  type GroupDescriptor,
  listSetAside,
  type LogReport,
  readSetAside,
} from "@stratalog/log-store";
import { allGroups } from "@stratalog/metadata";
import { StateSnapshotStore } from "@stratalog/state-machine";

/** The files of a partition's replica that was set aside. */
export interface OldFilesReport {
  readonly topic: string;
  readonly partition: number;
  readonly folder: string;
  readonly isExported: boolean;
  readonly problems: LogReport["problems"];
}

/**
 * Reads the logs of clients' partitions that were set aside, the latest first. Their files do not
 * name their topic, so those of a deleted topic are left out.
 */
export async function exportSetAside(options: {
  readonly fileSystem: FileSystem;
  readonly keyValue: KeyValueStore;
  readonly directory: string;
  readonly isWanted: (topic: string) => boolean;
  readonly shouldRead: (group: number) => boolean;
  readonly onFrame: (frame: Frame, log: Omit<GroupDescriptor, "kind">) => void;
}): Promise<readonly OldFilesReport[]> {
  const { fileSystem, keyValue, directory, isWanted, shouldRead, onFrame } = options;
  const logs = await listSetAside(fileSystem, directory);
  if (logs.length === 0) return [];
  const { image } = await loadImage(new StateSnapshotStore(keyValue, STORED_METADATA_PREFIX));
  const groups = new Map(allGroups(image).map((placed) => [placed.group, placed]));
  const reports: OldFilesReport[] = [];
  for (const log of logs) {
    const { topic, address } = groups.get(log.group) ?? {};
    if (topic?.kind !== "clients" || address?.type !== "partition") continue;
    if (!isWanted(topic.name)) continue;
    const named = { ...log, topic: topic.name, partition: address.partition };
    const take = (frames: readonly Frame[]): void => {
      for (const frame of frames) onFrame(frame, named);
    };
    const isExported = shouldRead(log.group);
    const problems = isExported ? (await readSetAside(fileSystem, log, take)).problems : [];
    reports.push({ ...named, isExported, problems });
  }
  return reports;
}
