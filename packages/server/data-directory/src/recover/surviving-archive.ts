import type { ClusterId } from "@stratalog/base";
import { GROUPS_TOPIC } from "@stratalog/groups";
import {
  isArchived,
  type MetadataImage,
  type MetadataRecord,
  type PlacedGroup,
} from "@stratalog/metadata";
import type { ArchivedPartition, SurveyedBackup } from "../restore/archive-survey.ts";
import type { DirectorySurvey } from "./directory-survey.ts";
import type { GroupRemains } from "./surviving-logs.ts";

/** What is left of one Raft group on the disks and in the archive. */
export interface ArchiveRemains {
  /** Has no best log when the archive takes the place of the logs. */
  readonly remains: GroupRemains;
  /** Makes the partition's log if there is no best one. Else it is the history below that log. */
  readonly archived?: ArchivedPartition;
  /** The groups of a coordinator that has no log left. */
  readonly backup?: SurveyedBackup;
}

/** What the surveys have found in the object store. Of two findings the later one counts. */
export class SurvivingArchive {
  readonly #partitions = new Map<string, ArchivedPartition>();
  readonly #backups = new Map<number, SurveyedBackup>();

  constructor(surveys: readonly DirectorySurvey[]) {
    const found = surveys.flatMap(({ archive }) => archive ?? []);
    const partitions = found.flatMap((each) => each.partitions);
    for (const one of partitions.toSorted((a, b) => a.state.endOffset - b.state.endOffset)) {
      this.#partitions.set(`${one.topicId}/${one.partition}/${one.state.turn}`, one);
    }
    const groups = found.flatMap((each) => each.groups);
    for (const { partition, backup } of groups.toSorted(
      (a, b) => a.backup.takenMs - b.backup.takenMs,
    )) {
      this.#backups.set(partition, backup);
    }
  }

  /** Adds the archive to what the disks have of a group. */
  beside({ address, topic }: PlacedGroup, remains: GroupRemains): ArchiveRemains {
    if (address.type !== "partition" || topic === undefined) return { remains };
    const { best } = remains;
    if (topic.name === GROUPS_TOPIC) {
      const backup = best === undefined ? this.#backups.get(address.partition) : undefined;
      return { remains, ...(backup && { backup }) };
    }
    const key = `${topic.topicId}/${address.partition}/${topic.archiveGeneration ?? 0}`;
    const archived = isArchived(topic.config) ? this.#partitions.get(key) : undefined;
    if (archived === undefined) return { remains };
    const { endOffset, isWhole } = archived.state;
    // Even a majority is behind its archive when all disks were put back from copies.
    if (best === undefined || endOffset > best.nextOffset) {
      const none = { best: undefined, isComplete: false, canContinue: false };
      return { remains: { ...remains, ...none }, archived };
    }
    // A log that was set aside has lost its snapshot, and with it the archive's state.
    const firstOffset = best.setAside?.firstOffset ?? 0;
    const isBelow = !isWhole && firstOffset > 0 && endOffset >= firstOffset;
    return isBelow ? { remains, archived } : { remains };
  }
}

/**
 * Tells the new cluster of the objects under its former id. A recovery takes them over if it has
 * seen the store, which shows whether the former cluster runs. Otherwise the decision holds for all
 * earlier ids, because the cluster that had taken one over may still run.
 */
export function archiveRecords(
  { archive }: MetadataImage,
  formerClusterId: ClusterId,
  surveys: readonly DirectorySurvey[],
): readonly MetadataRecord[] {
  if (archive === undefined) return [];
  const isUnseen =
    archive.claimedBy !== undefined && surveys.every((survey) => survey.archive === undefined);
  const takesOver = surveys[0]?.restore?.takesOver ?? (isUnseen ? false : undefined);
  const earlier = [{ clusterId: formerClusterId, isTakenOver: true }, ...archive.earlier].map(
    ({ clusterId, isTakenOver }) => ({ clusterId, isTakenOver: takesOver ?? isTakenOver }),
  );
  return [{ type: "archive-changed", archive: { ...archive, earlier } }];
}
