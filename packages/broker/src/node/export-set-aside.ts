import type { KeyValueStore } from "@stratalog/base";
import { loadImage, STORED_METADATA_PREFIX } from "@stratalog/controller";
import {
  type FileSystem,
  type Frame,
  type GroupDescriptor,
  listKept,
  listSetAside,
  type LogHole,
  type LogReport,
  readSetAside,
  type SetAsideLog,
} from "@stratalog/log-store";
import { allGroups, type PlacedGroup, shownTopicName } from "@stratalog/metadata";
import { StateSnapshotStore } from "@stratalog/state-machine";

/** The files of a partition's replica that was set aside. */
export interface OldFilesReport extends Pick<SetAsideLog, "group" | "replicaEpoch"> {
  readonly topic: string;
  readonly partition: number;
  readonly folder: string;
  readonly isExported: boolean;
  readonly problems: LogReport["problems"];
  readonly holes: readonly LogHole[];
}

/**
 * Reads the logs of clients' partitions that were set aside, the latest first. Those of a topic that
 * the metadata does not know are left out, unless they are kept and name their topic.
 */
export async function exportSetAside(options: {
  readonly fileSystem: FileSystem;
  /** Without the stored metadata, only the kept logs that name their topic are read. */
  readonly keyValue: KeyValueStore | undefined;
  readonly directory: string;
  readonly isWanted: (topic: string) => boolean;
  readonly shouldRead: (group: number) => boolean;
  readonly onFrame: (frame: Frame, log: SetAsideLog & Place) => void;
}): Promise<readonly OldFilesReport[]> {
  const { fileSystem, keyValue, directory, isWanted, shouldRead, onFrame } = options;
  const logs = await listSetAside(fileSystem, directory);
  if (logs.length === 0) return [];
  const stored =
    keyValue && (await loadImage(new StateSnapshotStore(keyValue, STORED_METADATA_PREFIX)));
  const groups = new Map(stored && allGroups(stored.image).map((placed) => [placed.group, placed]));
  const kept = await listKept(fileSystem, directory);
  const descriptors = new Map(kept.map(({ folder, descriptor }) => [folder, descriptor]));
  const reports: OldFilesReport[] = [];
  for (const log of logs) {
    // After a rollback, the metadata may have given the group's number to another partition.
    const descriptor = descriptors.get(log.folder);
    const place = descriptor ? describedPlace(descriptor) : currentPlace(groups.get(log.group));
    if (place === undefined || !isWanted(place.topic)) continue;
    const named = { ...log, ...place };
    const take = (frames: readonly Frame[]): void => {
      for (const frame of frames) onFrame(frame, named);
    };
    const isExported = shouldRead(log.group);
    const { problems, holes } = isExported
      ? await readSetAside(fileSystem, log, take)
      : { problems: [], holes: [] };
    reports.push({ ...named, isExported, problems, holes });
  }
  return reports;
}

type Place = Pick<OldFilesReport, "topic" | "partition">;

function describedPlace({ kind, topic, partition }: GroupDescriptor): Place | undefined {
  const isNamed = kind === "partition" && topic !== undefined && partition !== undefined;
  return isNamed ? { topic, partition } : undefined;
}

function currentPlace(placed: PlacedGroup | undefined): Place | undefined {
  const { topic, address } = placed ?? {};
  if (topic?.kind !== "clients" || address?.type !== "partition") return undefined;
  return { topic: shownTopicName(topic), partition: address.partition };
}
